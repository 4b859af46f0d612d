#include <nghttp3/nghttp3.h>

#include <array>

#include "lib/base/check.h"
#include "lib/http/h3/control_stream_filter.h"

// No split of a client's streams may abort nghttp3. Each piece of the input begins with two bytes: the stream
// (with 8 added for its end) and the size.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const nghttp3_callbacks callbacks{};
  nghttp3_settings settings;
  nghttp3_settings_default(&settings);
  settings.qpack_max_dtable_capacity = 4096;
  settings.qpack_encoder_max_dtable_capacity = 0;
  settings.enable_connect_protocol = 1;
  nghttp3_conn* server = nullptr;
  CHECK(nghttp3_conn_server_new(&server, &callbacks, &settings, nullptr, nullptr) == 0);
  nghttp3_conn_set_max_client_streams_bidi(server, 4);
  std::array<meridian::http::h3::ControlStreamFilter, 8> filters;
  std::array<bool, 8> has_ended{};
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  for (std::size_t at = 0; at + 2 <= size; at += 2U + data[at + 1]) {
    const unsigned stream = data[at] % 8U;
    if (has_ended[stream]) continue;
    has_ended[stream] = (data[at] & 8U) != 0;
    std::optional<std::string> piece(input.substr(at + 2, data[at + 1]));
    if (stream % 2 == 1) piece = filters[stream].filter(*piece);
    if (!piece ||
        nghttp3_conn_read_stream(server, 2 * stream, reinterpret_cast<const std::uint8_t*>(piece->data()),
                                 piece->size(), has_ended[stream]) < 0)
      break;
  }
  nghttp3_conn_del(server);
  return 0;
}

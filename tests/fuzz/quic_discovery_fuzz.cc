#include "lib/base/check.h"
#include "lib/probe/quic_discovery.h"

// An answer fits only one probe, and only with all its bytes. The corpus answers the probe with nonce 0.
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace meridian::probe;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (offers_quic_v1(text, 0))
    CHECK(!offers_quic_v1(text, 1) && !offers_quic_v1(text.substr(0, size - 1), 0));
  CHECK(advertised_http3_port(text) == advertised_http3_port(std::string("h2=\":1\", ").append(text)));
  return 0;
}

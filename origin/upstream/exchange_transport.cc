#include "origin/upstream/exchange_transport.h"

#include <charconv>

namespace meridian::upstream {

std::optional<std::uint64_t> declared_content_length(const http::ResponseHead& head) {
  const std::string_view text = head.fields.value(http::FieldId::kContentLength);
  std::uint64_t length = 0;
  const auto [end, failed] = std::from_chars(text.data(), text.data() + text.size(), length);
  if (text.empty() || failed != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return length;
}

bool is_event_stream(const http::ResponseHead& head) {
  return head.fields.value(http::FieldId::kContentType).starts_with("text/event-stream");
}

std::optional<std::int64_t> current_timeout_ms(const ExchangeTransport::Exchange& exchange, bool has_head) {
  const OutgoingRequest::Progress progress = exchange.request->send_progress();
  if (progress == OutgoingRequest::Progress::kWaitsForBody) return std::nullopt;
  const bool waits_for_first = !has_head && progress != OutgoingRequest::Progress::kBlocked;
  return waits_for_first ? exchange.timeouts.first_byte_ms : exchange.timeouts.between_bytes_ms;
}

const char* timeout_error_message(const ExchangeTransport::Exchange& exchange, bool has_head) {
  if (exchange.request->send_progress() == OutgoingRequest::Progress::kBlocked)
    return "stopped reading the request";
  return has_head ? "stopped sending in the middle of a response" : "did not respond in time";
}

}  // namespace meridian::upstream

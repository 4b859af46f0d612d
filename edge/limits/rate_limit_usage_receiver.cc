#include "edge/limits/rate_limit_usage_receiver.h"

#include "lib/wire/peer_headers.h"

namespace meridian::edge::limits {

bool RateLimitUsageReceiver::try_handle_count_message(http::Exchange& exchange) {
  const http::RequestHead& request = exchange.request();
  if (request.method != http::Method::kPost || request.path != wire::RateLimitUsageMessage::kPath)
    return false;
  std::optional<wire::PeerRequestHeader> peer_header =
      wire::parse_peer_request_header(request.fields.value(http::FieldId::kMeridianHop));
  // Ignore client requests that a peer forwards to this path. Only those have `scheme` in Meridian-Hop; a
  // peer's own count message does not.
  if (!peer_header || !peer_header->scheme.empty() || !exchange.has_request_body()) return false;
  messages_.emplace_back(*this, exchange, std::move(peer_header->edge)).start_reading();
  return true;
}

void RateLimitUsageReceiver::IncomingMessage::start_reading() {
  exchange_.set_handler(this);
  exchange_.read_body();
}

void RateLimitUsageReceiver::IncomingMessage::on_request_body(std::string_view bytes, bool last,
                                                              const http::FieldList&) {
  if (text_.size() + bytes.size() > wire::RateLimitUsageMessage::kMaxBytes) return respond(413);
  text_.append(bytes);
  if (!last) return exchange_.read_body();
  respond(inbox_.counts_.receive_counts(edge_, text_, exchange_.loop().now_ms()));
}

void RateLimitUsageReceiver::IncomingMessage::respond(int status) {
  http::OutgoingResponseHead start;
  start.status = status;
  start.has_length = status != 204;
  exchange_.send_head(start);
  exchange_.finish();
}

void RateLimitUsageReceiver::IncomingMessage::on_closed(bool) {
  inbox_.messages_.remove_if([self = this](const IncomingMessage& message) { return &message == self; });
}

}  // namespace meridian::edge::limits

#include "edge/limits/rate_limit_usage_sender.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "lib/wire/peer_headers.h"

namespace meridian::edge::limits {
namespace {

constexpr std::int64_t kHeartbeatMs = 500;
constexpr std::int64_t kResendMs = 250;
constexpr std::int64_t kExemptPollMs = 10'000;
constexpr std::int64_t kResponseTimeoutMs = 2000;

}  // namespace

void RateLimitUsageSender::configure(http::ServerEndpoint server, std::string peer_header) {
  const auto endpoint = [](const http::ServerEndpoint& to) {
    return std::tie(to.host, to.port, to.tls, to.server_name, to.source);
  };
  peer_header_ = std::move(peer_header);
  max_counts_ = wire::RateLimitUsageMessage::kMaxCounts;
  // Keep the existing connection if possible, because an edge at its connection limit would refuse a new one.
  if (client_ && endpoint(client_->server()) == endpoint(server)) return;
  running_.reset();
  client_ = std::make_unique<http::HttpClient>(loop_, resolver_, std::move(server));
}

std::size_t RateLimitUsageSender::enqueue(std::span<const wire::RateLimitUsage> counts) {
  if (counts.empty() || peers_.is_peer_without_regional_limits(edge_)) return 0;
  for (const wire::RateLimitUsage& count : counts) waiting_.push_back({count, loop_.now_ms()});
  const std::size_t dropped = waiting_.size() - std::min(waiting_.size(), kMaxWaiting);
  waiting_.erase(waiting_.begin(), waiting_.begin() + static_cast<std::ptrdiff_t>(dropped));
  return dropped;
}

void RateLimitUsageSender::begin_message() {
  const auto end = waiting_.begin() + static_cast<std::ptrdiff_t>(std::min(waiting_.size(), max_counts_));
  message_.assign(waiting_.begin(), end);
  waiting_.erase(waiting_.begin(), end);
  id_ = loop_.random().next_u64() | 1U;
}

void RateLimitUsageSender::send_if_due() {
  if (running_) return;
  const std::int64_t now_ms = loop_.now_ms();
  const std::int64_t pause_ms = peers_.is_peer_without_regional_limits(edge_) ? kExemptPollMs
                                : id_ != 0                                    ? kResendMs
                                : waiting_.empty()                            ? kHeartbeatMs
                                                                              : 0;
  if (now_ms - sent_ms_ < pause_ms) return;
  sent_ms_ = now_ms;
  if (id_ == 0) begin_message();
  wire::RateLimitUsageMessage message{id_, {}};
  for (const QueuedCount& each : message_) {
    message.counts.push_back(each.count);
    message.counts.back().age_ms =
        static_cast<std::uint32_t>(std::clamp<std::int64_t>(now_ms - each.at_ms, 0, UINT32_MAX));
  }
  http::ClientRequest request;
  request.method = "POST";
  request.target = wire::RateLimitUsageMessage::kPath;
  http::append_field(request.fields, wire::PeerRequestHeader::kField, peer_header_);
  request.body = wire::serialize(message);
  request.timeout_ms = kResponseTimeoutMs;
  running_ = client_->send(std::move(request), [this](const Result<http::ClientResponse>& response) {
    on_response(response ? response->status : 0);
  });
}

// Handles the peer's response to a count message. `status` is 0 if no response arrived.
void RateLimitUsageSender::on_response(int status) {
  if (status == 404) {
    peers_.mark_peer_without_regional_limits(edge_, loop_.now_ms());
    waiting_.clear();
  }
  // The peer's `limits.body` applies to these messages too, so halve the batch after a 413.
  const bool is_too_large = status == 413 && message_.size() > 1;
  if (is_too_large) {
    max_counts_ = message_.size() / 2;
    waiting_.insert(waiting_.begin(), message_.begin(), message_.end());
  }
  if (status == 204 || status == 404 || is_too_large) {
    message_.clear();
    id_ = 0;
  }
  running_.reset();
}

}  // namespace meridian::edge::limits

#include "lib/probe/origin_reachability_check.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "lib/http/url/authority.h"
#include "lib/http/url/url_parts.h"
#include "lib/net/resolver/service_records.h"

namespace meridian::probe {

OriginReachabilityCheck::Server OriginReachabilityCheck::parse_origin_url(std::string_view url) {
  const http::UrlParts parts = http::split_url(url);
  if (!parts.has_scheme) return {};
  std::string_view host, port;
  if (!http::split_authority(parts.authority, host, port)) return {};
  if (host.starts_with('[')) host = host.substr(1, host.size() - 2);
  const int default_port = is_srv_name(host) ? 0 : url.starts_with("https") ? 443 : 80;
  Server server{std::string(host), static_cast<std::uint16_t>(default_port)};
  std::from_chars(port.data(), port.data() + port.size(), server.port);
  return server;
}

void OriginReachabilityCheck::configure(const std::vector<std::string>& urls,
                                        std::shared_ptr<Resolver> resolver, std::int64_t slow_ms) {
  resolver_ = std::move(resolver);
  slow_ms_ = slow_ms;
  if (urls == urls_) return;
  urls_ = urls;
  attempts_.clear();
  std::erase_if(references_,
                [&](const auto& each) { return std::ranges::find(urls, each.first) == urls.end(); });
  discovery_pauses_.reset();
  next_discovery_ms_ = 0;
}

void OriginReachabilityCheck::discover_if_due() {
  if (references_.size() == kMaxReferences || loop_.now_ms() < next_discovery_ms_) return;
  next_discovery_ms_ = loop_.now_ms() + discovery_pauses_.next_ms();
  for (const std::string& url : urls_) {
    if (!references_.contains(url)) try_connect(url, false);
  }
}

void OriginReachabilityCheck::check(bool sends_padding) {
  // Packet loss may have hidden the origins so far.
  constexpr std::int64_t kRetryMs = 1000;
  if (references_.empty() && sends_padding)
    next_discovery_ms_ = std::min(next_discovery_ms_, loop_.now_ms() + kRetryMs);
  for (const auto& [url, origin] : references_) try_connect(url, sends_padding || origin.path.losses() > 0);
}

void OriginReachabilityCheck::clear_attempts() {
  for (auto& [url, origin] : references_) origin.path.clear_attempts();
}

std::vector<const OriginReachabilityCheck::Origin*> OriginReachabilityCheck::references() const {
  std::vector<const Origin*> all;
  all.reserve(references_.size());
  for (const auto& [url, origin] : references_) all.push_back(&origin);
  return all;
}

void OriginReachabilityCheck::try_connect(const std::string& url, bool sends_padding) {
  constexpr std::size_t kMaxAttempts = 32;
  const Server server = parse_origin_url(url);
  if (server.host.empty()) return;
  attempts_.remove_if([](const Attempt& each) { return each.is_done; });
  // Attempts pile up only while the resolver does not answer.
  if (attempts_.size() >= kMaxAttempts) return record_result(url, nullptr, 0);
  Attempt& attempt = attempts_.emplace_back(Attempt{resolver_});
  // The name is resolved first, so that the latency excludes the lookup.
  const auto connect = [this, &attempt, url, server,
                        sends_padding](const Result<std::vector<SocketAddress>>& found) {
    attempt.is_done = !found || found->empty();
    if (attempt.is_done) return record_result(url, nullptr, 0);
    ConnectOptions options;
    options.timeout_ms = kTimeoutMs;
    const auto done = [this, &attempt, url, sends_padding,
                       began_ms = loop_.clock().mono_ms()](Result<std::unique_ptr<Stream>> stream) {
      const std::int64_t latency_ms = loop_.clock().mono_ms() - began_ms;
      attempt.is_done = !stream || !sends_padding;
      if (attempt.is_done) return record_result(url, stream ? stream->get() : nullptr, latency_ms);
      attempt.padding = std::make_unique<FullPacketProbe>(
          loop_, *std::move(stream), url.starts_with("https"), latency_ms,
          [this, &attempt, url, latency_ms](FullPacketProbe::Delivery delivery, const Stream& used) {
            attempt.is_done = true;
            record_result(url, delivery == FullPacketProbe::Delivery::kNone ? nullptr : &used, latency_ms);
          });
    };
    attempt.connecting =
        connect_to_host(loop_, *attempt.resolver, {server.host, server.port}, options, unanswered_, done);
  };
  attempt.resolving = resolver_->resolve(server.host, server.port, connect);
}

void OriginReachabilityCheck::record_result(const std::string& url, const Stream* stream,
                                            std::int64_t latency_ms) {
  constexpr int kMinSlowInARow = 3;
  if (!references_.contains(url) && (stream == nullptr || references_.size() == kMaxReferences)) return;
  Origin& origin = references_[url];
  if (stream == nullptr) return origin.path.record_loss();
  origin.address = stream->peer_address();
  origin.source = stream->local_address();
  const bool is_slow = latency_ms > origin.path.min_latency_ms().value_or(latency_ms) + slow_ms_;
  origin.slow_in_a_row = is_slow ? std::min(origin.slow_in_a_row + 1, kMinSlowInARow) : 0;
  if (origin.slow_in_a_row == kMinSlowInARow) return origin.path.record_loss();
  origin.path.record_answer(latency_ms);
}

}  // namespace meridian::probe

#include "edge/control/control_node_clients.h"

#include <algorithm>

#include "lib/base/backoff.h"
#include "lib/base/hash.h"
#include "lib/base/version.h"
#include "lib/http/message.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kFirstPauseMs = 100;
// Maximum response body size. All responses except the event stream are small.
constexpr std::size_t kMaxResponseBytes = 1024 * 1024;

}  // namespace

Result<std::unique_ptr<ControlNodeClients>> ControlNodeClients::create(
    EventLoop& loop, Resolver& resolver, const std::vector<std::string>& urls, const std::string& name,
    std::shared_ptr<TlsClientContext> tls) {
  auto servers = std::make_unique<ControlNodeClients>();
  servers->urls_ = urls;
  // Order the nodes by rendezvous hashing (Thaler and Ravishankar 1998), so that an edge keeps its preferred
  // node when other nodes are added or removed.
  std::sort(servers->urls_.begin(), servers->urls_.end(), [&](const std::string& a, const std::string& b) {
    return hash_bytes(name + " " + a) < hash_bytes(name + " " + b);
  });
  http::HttpClient::Limits limits;
  limits.body_bytes = kMaxResponseBytes;
  for (const std::string& url : servers->urls_) {
    auto server = http::parse_server_url(url, url.starts_with("https://") ? tls : nullptr);
    if (!server) return Failure(server.error());
    servers->clients_.push_back(
        std::make_unique<http::HttpClient>(loop, resolver, *std::move(server), limits));
  }
  return servers;
}

void ControlNodeClients::reset_connections() {
  for (const auto& client : clients_) client->discard_pooled_connections();
}

std::string ControlNodeClients::request_headers() const {
  std::string fields;
  if (!token_.empty()) http::append_field(fields, "Authorization", "Bearer " + token_);
  http::append_field(fields, "User-Agent", make_user_agent("meridian-edge"));
  return fields;
}

std::int64_t reconnect_backoff_ms(std::uint64_t tries, std::size_t servers, std::int64_t max_ms,
                                  std::uint64_t random_bits) {
  const std::uint64_t rounds = tries / std::max<std::size_t>(servers, 1);
  if (rounds == 0) return 0;
  const std::int64_t longest = Backoff(kFirstPauseMs, max_ms).delay_ms(rounds - 1);
  return longest - full_jitter(longest / 2, random_bits);
}

std::unique_ptr<recovery::HoldReporter> ControlNodeClients::make_hold_reporter(
    EventLoop& loop, std::function<void(const recovery::HoldAnswer&)> on_answer, Logger logger) {
  return std::make_unique<recovery::HoldReporter>(recovery::HoldReporter::Dependencies{
      loop, size(), [this](std::size_t node) -> http::HttpClient& { return client_at(node); },
      [this] { return request_headers(); }, std::move(on_answer), std::move(logger)});
}

}  // namespace meridian::edge

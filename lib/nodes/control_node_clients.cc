#include "lib/nodes/control_node_clients.h"

#include <algorithm>

#include "lib/base/backoff.h"
#include "lib/base/hash.h"
#include "lib/base/version.h"
#include "lib/http/message.h"

namespace meridian {

Result<std::unique_ptr<ControlNodeClients>> ControlNodeClients::create(EventLoop& loop, Resolver& resolver,
                                                                       Options options) {
  std::unique_ptr<ControlNodeClients> clients(new ControlNodeClients(loop, resolver, std::move(options)));
  for (const std::string& url : clients->ordered_urls()) {
    if (const Result<std::size_t> index = clients->index_of(url); !index) return Failure(index.error());
  }
  return clients;
}

// Uses rendezvous hashing (Thaler and Ravishankar 1998), so that an edge keeps its preferred node when other
// nodes are added or removed.
std::vector<std::string> ControlNodeClients::ordered_urls() const {
  std::vector<std::string> urls = options_.addresses->in_use();
  if (!options_.order_seed.empty())
    std::ranges::sort(urls, {}, [&](const auto& url) { return hash_bytes(options_.order_seed + " " + url); });
  return urls;
}

Result<std::size_t> ControlNodeClients::index_of(const std::string& url) {
  const auto known = std::ranges::find(nodes_, url, &Node::url);
  if (known != nodes_.end()) return static_cast<std::size_t>(known - nodes_.begin());
  auto server = http::parse_server_url(url, url.starts_with("https://") ? options_.tls : nullptr);
  if (!server) return Failure(server.error());
  http::HttpClient::Limits limits;
  limits.body_bytes = options_.max_response_bytes;
  nodes_.push_back({url, std::make_unique<http::HttpClient>(loop_, resolver_, *std::move(server), limits)});
  return nodes_.size() - 1;
}

std::vector<std::size_t> ControlNodeClients::in_use() {
  std::vector<std::size_t> indexes;
  // An address comes into use only after it has answered, so it is well-formed.
  for (const std::string& url : ordered_urls()) indexes.push_back(index_of(url).value_or(0));
  return indexes;
}

std::size_t ControlNodeClients::next_after(std::size_t index) {
  const std::vector<std::size_t> indexes = in_use();
  auto next = std::ranges::find(indexes, index);
  return next == indexes.end() || ++next == indexes.end() ? indexes.front() : *next;
}

void ControlNodeClients::reset_connections() {
  for (const Node& node : nodes_) node.client->discard_pooled_connections();
}

std::string ControlNodeClients::request_headers() const {
  std::string fields;
  if (!token_.empty()) http::append_field(fields, "Authorization", "Bearer " + token_);
  http::append_field(fields, "User-Agent", make_user_agent(options_.program));
  return fields;
}

std::int64_t reconnect_backoff_ms(std::uint64_t tries, std::size_t servers, std::int64_t max_ms,
                                  std::uint64_t random_bits) {
  constexpr std::int64_t kFirstPauseMs = 100;
  const std::uint64_t rounds = tries / std::max<std::size_t>(servers, 1);
  if (rounds == 0) return 0;
  const std::int64_t longest = Backoff(kFirstPauseMs, max_ms).delay_ms(rounds - 1);
  return longest - full_jitter(longest / 2, random_bits);
}

}  // namespace meridian

#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/endpoints/client.h"
#include "lib/nodes/control_node_addresses.h"

namespace meridian {

// The control plane's nodes, with an HTTP client for each. The nodes in use can change at any time, but an
// index keeps its address and its client. The first node in use at the start has index 0. Used on one event
// loop.
class ControlNodeClients {
 public:
  struct Options {
    std::shared_ptr<ControlNodeAddresses> addresses;
    std::shared_ptr<TlsClientContext> tls;  // for https nodes
    // Seeds the order of the nodes, so that the fleet's load is spread over them. "" keeps their order.
    std::string order_seed = {};
    std::string program = "meridian-edge";
    std::size_t max_response_bytes = 1024 * 1024;  // does not apply to streams
  };
  [[nodiscard]] static Result<std::unique_ptr<ControlNodeClients>> create(EventLoop& loop, Resolver& resolver,
                                                                          Options options);

  // Returns the indexes of the nodes in use; never none.
  std::vector<std::size_t> in_use();
  std::size_t size() { return in_use().size(); }
  // Returns the node in use that follows `index`, which need not be in use any more.
  std::size_t next_after(std::size_t index);
  // Makes `states` have an entry for exactly the nodes in use.
  template <class State>
  void align(std::map<std::size_t, State>& states) {
    const std::vector<std::size_t> indexes = in_use();
    std::erase_if(states, [&](const auto& each) { return !std::ranges::contains(indexes, each.first); });
    for (const std::size_t index : indexes) states.try_emplace(index);
  }
  // Fails if `url` is malformed.
  [[nodiscard]] Result<std::size_t> index_of(const std::string& url);
  http::HttpClient& client_at(std::size_t index) { return *nodes_[index].client; }
  std::string url(std::size_t index) const { return nodes_[index].url; }
  ControlNodeAddresses& addresses() { return *options_.addresses; }

  // Makes further requests use new connections. Call when the edge has a new certificate, because existing
  // connections keep the old certificate.
  void reset_connections();
  // Sets the bearer token for all further requests. An empty token sends none.
  void set_token(std::string token) { token_ = std::move(token); }
  // Returns the headers sent with every request: Authorization and User-Agent.
  std::string request_headers() const;

 private:
  struct Node {
    std::string url;
    std::unique_ptr<http::HttpClient> client;
  };
  ControlNodeClients(EventLoop& loop, Resolver& resolver, Options options)
      : loop_(loop), resolver_(resolver), options_(std::move(options)) {}
  std::vector<std::string> ordered_urls() const;

  EventLoop& loop_;
  Resolver& resolver_;
  const Options options_;
  std::vector<Node> nodes_;
  std::string token_;
};

// Returns the backoff before the next attempt: 0 until each server has been tried once, then doubling per
// round up to `max_ms`. Jitters within the upper half, so that edges do not all reconnect at once. Has no
// side effects.
std::int64_t reconnect_backoff_ms(std::uint64_t tries, std::size_t servers, std::int64_t max_ms,
                                  std::uint64_t random_bits);

}  // namespace meridian

#include "edge/limits/rate_limit.h"
#include "edge/server/server.h"
#include "lib/wire/hop.h"

// The server's side of rate limits and overload.
namespace meridian::edge {

// The other edges are reached as fills reach them, but by connections of their own: a message takes no place
// of a fill, and says nothing to the breaker.
void Server::use_limits() {
  overload_->use(config());
  std::vector<limits::RateCounts::Peer> others;
  std::string hop;
  const PeerTable* const peers = table_->peers().get();
  if (peers != nullptr && limits::has_regional_limits(config())) {
    hop = wire::serialize(wire::HopAsk{.edge = peers->self(), .region = peers->region()}).value_or("");
    for (const OtherEdge& edge : peers->edges()) {
      if (edge.region != peers->region()) continue;
      const upstream::GroupOptions& options = edge.group->options();
      others.push_back({{edge.name, edge.until_ms != 0},
                        {.host = edge.address.ip(),
                         .port = edge.address.port(),
                         .tls = edge.group->tls(),
                         .server_name = options.tls_server_name,
                         .source = options.source}});
    }
  }
  if (const auto used = rates_->use(std::move(others), std::move(hop)); !used)
    say_("cannot send the counts of rate limits to other edges: " + used.error().context);
}

}  // namespace meridian::edge

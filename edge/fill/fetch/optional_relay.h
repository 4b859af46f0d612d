#pragma once

#include <optional>
#include <vector>

#include "edge/fill/fetch/fetch_context.h"
#include "edge/peers/peer_route.h"

namespace meridian::edge {

class OriginRequest;

// The relay that one request uses although the edge can connect to the origin. Reports the request's results
// to the origin group's upstream::RelayPreference. See docs/operate/distance.md.
class OptionalRelay {
 public:
  // Returns nullopt if the direct path is as fast.
  static std::optional<OptionalRelay> choose_for_speed(const FetchContext& scope,
                                                       const OriginRequest& request,
                                                       const upstream::UpstreamRequest& direct,
                                                       bool is_repeatable);
  // Returns true if the site's relays have fallen silent, and no origin has answered since. If this edge was
  // cut off, both routes return together.
  static bool may_return_with_origin(const FetchContext& scope, const OriginRequest& request,
                                     const upstream::UpstreamRequest& direct);
  // Returns a relay in each of the two nearest regions, for a request whose usual route fails.
  static std::vector<OptionalRelay> list_alternatives(const FetchContext& scope, const OriginRequest& request,
                                                      bool may_be_unproven);

  const PeerRouteStep& route_step() const { return step_; }
  const PeerEdge& relay() const { return scope_->view->peers->peer_table().edges()[step_.edge]; }
  bool is_alternative() const { return is_alternative_; }
  // Returns false if the request must be repeated directly.
  bool accept_response(const http::ResponseHead& head, bool is_repeatable);
  void record_failure(bool is_unprocessed);
  void record_direct_status(int status);

 private:
  OptionalRelay(const FetchContext& scope, const PeerRouteStep& step, bool is_alternative)
      : scope_(&scope), step_(step), is_alternative_(is_alternative) {}
  upstream::RelayPreference& preference() const { return scope_->site().origins->relay_preference(); }
  std::int64_t now_ms() const { return scope_->context.loop().now_ms(); }

  const FetchContext* scope_;
  PeerRouteStep step_;
  std::int64_t sent_ms_ = now_ms();
  std::int64_t rtt_us_ = relay().group->target(0).distance().rtt_us();  // 0 if unknown
  int doubted_status_ = 0;
  bool is_alternative_;
};

}  // namespace meridian::edge

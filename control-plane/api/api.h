#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>

#include "control-plane/api/api_call.h"
#include "control-plane/api/api_request.h"
#include "control-plane/api/console_sessions.h"
#include "control-plane/api/rate_limits.h"
#include "control-plane/api/routes.h"
#include "control-plane/cluster/cluster_log.h"

namespace meridian::control {

// Decides who may use which route: finds the route of a call, identifies the caller by token or certificate,
// checks the rate limits, reads the body, and passes the request to the handler of the route's group. On the
// log's loop.
class ApiDispatcher {
 public:
  // `sessions`: of browsers; nullptr: there are none.
  ApiDispatcher(EventLoop& loop, ClusterLog& log, ApiRateLimiter& rates, const RouteHandlerTable& handlers,
                const ConsoleSessions* sessions = nullptr)
      : loop_(loop), log_(log), rates_(rates), handlers_(handlers), sessions_(sessions) {}

  // Answers a call, now or later. Reads its body only when the caller may use the route.
  void handle(const std::shared_ptr<ApiCall>& call) { handle(call, false); }
  // Tells all handlers that this node is about to end.
  void begin_drain();
  // Whether the session in which a call was made has ended since.
  bool has_session_ended(const ApiCall& call) const;
  // Answers by class of status: [2] is 2xx.
  const std::array<std::uint64_t, 6>& response_counts() const { return response_counts_; }
  void count_response(int status) { ++response_counts_[static_cast<std::size_t>(status / 100) % 6]; }

 private:
  // `refreshed`: the log has been read for this call, so that an unknown token does not exist.
  void handle(const std::shared_ptr<ApiCall>& call, bool refreshed);
  struct AuthResult {
    bool is_unknown = false;  // this node does not know the token or the edge
    std::optional<ApiResponse> refusal;
  };
  AuthResult authorise(const Route& route, ApiRequest& request) const;
  AuthResult authorise_edge(ApiRequest& request) const;
  // The token of the request, as its own text or a session says it.
  AuthResult authenticate(ApiRequest& request) const;
  // Whether the caller is within the rate limits. Otherwise the call has been answered.
  bool check_rate_limits(const ApiRequest& request);
  void dispatch_to_handler(const Route& route, const ApiRequest& request);

  EventLoop& loop_;
  ClusterLog& log_;
  ApiRateLimiter& rates_;
  const RouteHandlerTable handlers_;
  const ConsoleSessions* const sessions_;
  std::array<std::uint64_t, 6> response_counts_{};
};

}  // namespace meridian::control

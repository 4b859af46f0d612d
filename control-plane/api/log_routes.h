#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "control-plane/api/api_request.h"
#include "control-plane/api/edge_streams.h"
#include "control-plane/api/log_read_queue.h"
#include "control-plane/api/past_states.h"
#include "control-plane/cluster/cluster_log.h"

namespace meridian::control {

// The routes that read the log: the state, the entries, and the stream that edges follow.
class LogRoutes final : public RouteHandler {
 public:
  struct Dependencies {
    EventLoop& loop;
    LogStore& store;
    ClusterLog& log;
    EdgeStreams& streams;
    BlockingThread* thread = nullptr;  // for long computations; nullptr: on the loop
    // Called with sentences for the operator.
    std::function<void(const std::string&)> say = nullptr;
  };
  struct Limits {
    std::size_t past_states = 8;  // requests for one that may wait for the one under way
    std::size_t log_reads = 32;   // reads that may wait for the one under way
  };
  LogRoutes(const Dependencies& parts, const Limits& limits);

  void handle(RouteId route, const ApiRequest& request) override;
  // From now on the stream takes no new followers.
  void begin_drain() override { draining_ = true; }
  std::uint64_t refused_past_states() const { return past_states_.refused(); }
  std::uint64_t refused_log_reads() const { return reads_.refused(); }

 private:
  // The answer to a client when reading the log has failed. Reports damage on standard error, once.
  ApiResponse read_error_response(const Error& error);
  void handle_state(const ApiRequest& request);
  void handle_entries(const ApiRequest& request);
  void handle_stream(const ApiRequest& request);
  // `refreshed`: the log has been looked at for this request.
  void follow_stream(const ApiRequest& request, const std::optional<EdgeStreams::Position>& from,
                     bool refreshed);
  StreamAuthCheck make_access_check(const ApiRequest& request) const;

  const Dependencies parts_;
  PastStateReader past_states_;
  LogReadQueue reads_;
  std::string last_logged_error_;  // the damage last reported on standard error
  bool draining_ = false;
};

}  // namespace meridian::control

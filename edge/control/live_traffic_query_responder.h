#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/live/live_query_result.h"
#include "lib/live/partial_query_result.h"
#include "lib/net/loop/event_loop.h"
#include "lib/nodes/control_node_clients.h"

namespace meridian::edge {

// Answers the control nodes' queries about live requests (lib/live/live_query.h). Queries arrive in a node's
// responses to reports, and results go to the same node. A query ends when the node stops sending it, or soon
// after the node goes silent. Used on one event loop; the source must outlive it.
class LiveTrafficQueryResponder {
 public:
  struct Options {
    std::int64_t report_interval_ms = 1000;
    std::int64_t timeout_ms = 5000;
    std::uint64_t max_queries = 16;  // maximum concurrent queries
  };
  // Interval at which query results are collected from the workers.
  static constexpr std::int64_t kCollectMs = 500;

  LiveTrafficQueryResponder(EventLoop& loop, ControlNodeClients& servers, live::LiveQueryRunner& source,
                            const Options& options);
  ~LiveTrafficQueryResponder();
  LiveTrafficQueryResponder(const LiveTrafficQueryResponder&) = delete;
  LiveTrafficQueryResponder& operator=(const LiveTrafficQueryResponder&) = delete;

  // Replaces a control node's live queries with those listed in `body`, its response to a status report. An
  // empty body means no queries.
  void update_queries(std::size_t server, std::string_view body);
  // Returns the number of queries rejected at the concurrency limit.
  std::uint64_t rejected_queries() const { return rejected_queries_; }

 private:
  struct QueryState {
    std::size_t server = 0;
    std::shared_ptr<const live::ActiveQuery> question;  // nullptr if the query cannot be answered
    std::string problem;                                // why the query cannot be answered
    std::int64_t until_ms = 0;
    std::int64_t next_ms = 0;  // earliest time for sending the next result
    bool has_answered = false;
    std::optional<live::PartialQueryResult> ready;
    std::optional<live::PartialQueryResult> sent;  // result in flight, kept until the node acknowledges it
    std::unique_ptr<AsyncOperation> running;
  };

  QueryState start_query(std::size_t server, live::ParsedLiveQuery received);
  // Passes the active queries to the LiveQueryRunner if they have changed.
  void publish_active_queries();
  void collect_results();
  void on_partial_results(std::vector<live::PartialQueryResult> parts);
  void send_result(const std::string& id, QueryState& query);
  void on_response(const std::string& id, const Result<http::ClientResponse>& answer);

  EventLoop& loop_;
  ControlNodeClients& servers_;
  live::LiveQueryRunner& source_;
  const Options options_;
  std::map<std::string, QueryState, std::less<>> queries_;  // keyed by query ID
  live::ActiveQueries source_queries_;                      // the open queries last passed to the source
  bool is_collecting_ = false;
  std::uint64_t rejected_queries_ = 0;
  Timer collect_timer_;
};

}  // namespace meridian::edge

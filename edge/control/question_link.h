#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "edge/control/control_servers.h"
#include "lib/live/answer.h"
#include "lib/live/partial_answer.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Answers the questions of control nodes about live requests (lib/live/question.h). They come with a node's
// answers to reports, and the answers go to the same node. A question ends when the node no longer sends it,
// and soon after the node was last heard. On its loop; the source outlives it.
class LiveQueryResponder {
 public:
  struct Options {
    std::int64_t report_interval_ms = 1000;
    std::int64_t timeout_ms = 5000;
    std::uint64_t max_queries = 16;  // questions that are answered at the same time
  };
  // How often the workers' answers are collected.
  static constexpr std::int64_t kCollectMs = 500;

  LiveQueryResponder(EventLoop& loop, ControlServers& servers, live::LiveRequestSource& source,
                     const Options& options);
  ~LiveQueryResponder();
  LiveQueryResponder(const LiveQueryResponder&) = delete;
  LiveQueryResponder& operator=(const LiveQueryResponder&) = delete;

  // Takes the body of a node's answer to a report; "": it asks nothing.
  void update_queries(std::size_t server, std::string_view body);
  // Questions that were refused because the limit was reached.
  std::uint64_t rejected_queries() const { return rejected_queries_; }

 private:
  struct QueryState {
    std::size_t server = 0;
    std::shared_ptr<const live::ActiveQuery> question;  // nullptr: it cannot be answered
    std::string problem;                                // the reason
    std::int64_t until_ms = 0;
    std::int64_t next_ms = 0;  // no answer before
    bool has_answered = false;
    std::optional<live::PartialQueryResult> ready;
    std::optional<live::PartialQueryResult> sent;  // until the node has taken it
    std::unique_ptr<Operation> running;
  };

  QueryState start_query(std::size_t server, live::ReceivedQuery received);
  // Tells the source which questions there are, if that has changed.
  void sync_source_queries();
  void collect_results();
  void on_partial_results(std::vector<live::PartialQueryResult> parts);
  void send_result(const std::string& id, QueryState& query);
  void on_response(const std::string& id, const Result<http::ClientResponse>& answer);

  EventLoop& loop_;
  ControlServers& servers_;
  live::LiveRequestSource& source_;
  const Options options_;
  std::map<std::string, QueryState, std::less<>> queries_;  // by id
  live::ActiveQueries source_queries_;                      // to the source
  bool is_collecting_ = false;
  std::uint64_t rejected_queries_ = 0;
  Timer collect_timer_;
};

}  // namespace meridian::edge

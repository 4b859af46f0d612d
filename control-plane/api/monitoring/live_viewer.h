#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "control-plane/api/server/api_call.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"
#include "control-plane/log/membership.h"
#include "lib/live/live_query.h"
#include "lib/live/live_query_result.h"

namespace meridian::control {

// Selects the edges to which a live-request query is sent.
struct LiveQueryScope {
  std::string edge;    // name of the edge to query; empty matches any edge
  std::string region;  // name of the region to query; empty matches any region
  bool includes_edge(const EdgeRecord& record) const {
    return record.has_joined() && (edge.empty() || edge == record.name) &&
           (region.empty() || region == record.region);
  }
};

// An API client that watches live requests. Streams the edges' query results to it as JSON lines. Runs on the
// cluster log's event loop.
class LiveRequestViewer {
 public:
  struct Options {
    live::LiveQuery query;
    LiveQueryScope scope;
    std::string tenant;
    std::size_t max_shown = 0;  // maximum number of keys (such as URLs) to show in a top-N list

    // Deadline on the loop's clock; nullopt means until the client disconnects.
    std::optional<std::int64_t> until_ms;
  };
  LiveRequestViewer(std::shared_ptr<ApiCall> call, Options options, StreamAuthCheck may_follow,
                    std::int64_t now_ms);

  const live::LiveQuery& live_query() const { return options_.query; }
  const LiveQueryScope& query_scope() const { return options_.scope; }
  std::string_view tenant() const { return options_.tenant; }
  ApiCall& client_api_call() const { return *call_; }
  bool is_authorized(const ClusterState& state) const { return may_follow_(state); }
  bool is_expired(std::int64_t now_ms) const { return options_.until_ms && *options_.until_ms <= now_ms; }

  void on_edge_result(const std::string& edge, live::LiveQueryResult answer);
  // Sends the client new results and the list of unresponsive edges. Call once per second.
  void send_update(const Membership::Edges& edges, const EdgeReports& reports, std::int64_t now_ms);

 private:
  void send_request_log_line(const live::WeightedLogLine& line);
  void send_top_keys(const std::string& edges);
  struct EdgeStatus {
    std::string text;  // status of the queried edges, as JSON
    bool has_silent = false;
  };
  EdgeStatus collect_edge_status(const Membership::Edges& edges, const EdgeReports& reports,
                                 std::int64_t now_ms) const;

  const std::shared_ptr<ApiCall> call_;
  const Options options_;
  const StreamAuthCheck may_follow_;
  const std::int64_t began_ms_;
  std::set<std::string, std::less<>> responding_;  // edges that have responded
  std::map<std::string, std::string> problems_;
  std::map<std::string, live::LiveQueryResult> tops_;
  std::uint64_t unsent_ = 0;  // number of requests whose log lines were dropped because the client was slow
  std::string last_status_;   // last JSON sent to the viewer about which edges answer the query
};

}  // namespace meridian::control

#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "control-plane/api/api_request.h"
#include "control-plane/api/live_viewer.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"

namespace meridian::control {

// Handles the API routes that show operators live requests. Queries reach the edges in the responses to their
// reports, so every node can query all edges. Nothing is written to the log. Runs on the cluster log's event
// loop.
class LiveRoutes final : public RouteHandler, private LogObserver {
 public:
  // Maximum number of concurrent viewers.
  static constexpr std::size_t kMaxViewers = 8;

  LiveRoutes(EventLoop& loop, ClusterLog& log, const EdgeReports& reports);
  ~LiveRoutes();
  LiveRoutes(const LiveRoutes&) = delete;
  LiveRoutes& operator=(const LiveRoutes&) = delete;

  void handle(RouteId route, const ApiRequest& request) override;
  // Returns the open queries for an edge, serialized for the response to its report, or "" if there are none.
  std::string queries_for_edge(std::string_view edge) const;
  // Passes an edge's query result to its viewer. Returns false if this node has no such query for the edge.
  bool deliver_result(std::string_view edge, std::string_view question, live::QueryResult answer);
  // Returns the number of clients rejected because the viewer limit was reached.
  std::uint64_t refused_viewers() const { return refused_viewers_; }

 private:
  static constexpr std::int64_t kUpdateIntervalMs = 1000;

  void on_entries(const std::shared_ptr<const ClusterState>& state,
                  std::span<const LogEntry> entries) override;
  void on_reset(const std::shared_ptr<const ClusterState>& state) override;

  // Parses the request's query parameters. The error message is meant for the client.
  [[nodiscard]] Result<LiveViewer::Options> parse_viewer_options(const ApiRequest& request,
                                                                 bool is_top) const;
  [[nodiscard]] Result<void> validate_scope(const LiveQueryScope& scope) const;
  void add_viewer(const ApiRequest& request, bool is_top);
  void handle_edge_result(const ApiRequest& request);
  void update_viewers();
  void end_viewers_if(const std::function<bool(const LiveViewer&)>& is_over);

  EventLoop& loop_;
  ClusterLog& log_;
  const EdgeReports& reports_;
  std::map<std::string, LiveViewer, std::less<>> viewers_;  // keyed by query ID
  std::uint64_t refused_viewers_ = 0;
  Timer update_timer_;
};

}  // namespace meridian::control

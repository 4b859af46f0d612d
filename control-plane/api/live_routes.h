#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "control-plane/api/api_request.h"
#include "control-plane/api/live_viewer.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"

namespace meridian::control {

// The routes by which operators look at live requests. Edges get the questions in the answers to their
// reports, and so each node can ask all edges. Nothing of this is in the log. On the log's loop.
class LiveRoutes final : public RouteHandler, private LogObserver {
 public:
  // Clients that may look at the same time.
  static constexpr std::size_t kMaxViewers = 8;

  LiveRoutes(EventLoop& loop, ClusterLog& log, const EdgeReports& reports);
  ~LiveRoutes();
  LiveRoutes(const LiveRoutes&) = delete;
  LiveRoutes& operator=(const LiveRoutes&) = delete;

  void handle(RouteId route, const ApiRequest& request) override;
  // The questions to an edge, as the answer to its report has them; "": there are none.
  std::string queries_for_edge(std::string_view edge) const;
  // Takes the answer of an edge. False: this node does not ask the edge this question.
  bool deliver_result(std::string_view edge, std::string_view question, live::QueryResult answer);
  // Clients that were refused because the limit of viewers was reached.
  std::uint64_t refused_viewers() const { return refused_viewers_; }

 private:
  static constexpr std::int64_t kUpdateIntervalMs = 1000;

  void on_entries(const std::shared_ptr<const ClusterState>& state,
                  std::span<const LogEntry> entries) override;
  void on_reset(const std::shared_ptr<const ClusterState>& state) override;

  // Parses the parameters of a request. An error is a sentence for the client.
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
  std::map<std::string, LiveViewer, std::less<>> viewers_;  // by the id of the question
  std::uint64_t refused_viewers_ = 0;
  Timer update_timer_;
};

}  // namespace meridian::control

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
  static constexpr std::size_t kMostViewers = 8;

  LiveRoutes(EventLoop& loop, ClusterLog& log, const EdgeReports& reports);
  ~LiveRoutes();
  LiveRoutes(const LiveRoutes&) = delete;
  LiveRoutes& operator=(const LiveRoutes&) = delete;

  void handle(RouteId route, const ApiRequest& request) override;
  // The questions to an edge, as the answer to its report has them; "": there are none.
  std::string questions_for(std::string_view edge) const;
  // Takes the answer of an edge. False: this node does not ask the edge this question.
  bool take(std::string_view edge, std::string_view question, live::Answer answer);
  // Clients that were refused because the limit of viewers was reached.
  std::uint64_t refused_viewers() const { return refused_viewers_; }

 private:
  static constexpr std::int64_t kTellMs = 1000;

  void on_entries(const std::shared_ptr<const State>& state, std::span<const Entry> entries) override;
  void on_reset(const std::shared_ptr<const State>& state) override;

  // Parses the parameters of a request. An error is a sentence for the client.
  [[nodiscard]] Result<LiveViewer::Wish> read(const ApiRequest& request, bool is_top) const;
  [[nodiscard]] Result<void> check(const LiveScope& scope) const;
  void begin(const ApiRequest& request, bool is_top);
  void take_answer(const ApiRequest& request);
  void look();
  void end(const std::function<bool(const LiveViewer&)>& is_over);

  EventLoop& loop_;
  ClusterLog& log_;
  const EdgeReports& reports_;
  std::map<std::string, LiveViewer, std::less<>> viewers_;  // by the id of the question
  std::uint64_t refused_viewers_ = 0;
  Timer look_;
};

}  // namespace meridian::control

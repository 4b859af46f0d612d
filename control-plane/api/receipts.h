#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "control-plane/api/api_request.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"

namespace meridian::control {

// Receipts: which edges have applied an entry of the log, by their reports to this node. A client gets the
// receipt at once, or follows it as lines until all edges have applied the entry. Updating the followers
// takes only a small part of the loop's time, however many follow and report. On the log's loop.
class PurgeReceiptRoutes final : public RouteHandler, private ReportObserver {
 public:
  // How many clients may follow receipts at the same time; more get 503.
  static constexpr std::size_t kMaxFollowers = 512;
  static constexpr std::int64_t kUpdateIntervalMs = 200;

  PurgeReceiptRoutes(EventLoop& loop, ClusterLog& log, EdgeReports& reports);
  ~PurgeReceiptRoutes();
  PurgeReceiptRoutes(const PurgeReceiptRoutes&) = delete;
  PurgeReceiptRoutes& operator=(const PurgeReceiptRoutes&) = delete;

  // GET /v1/purges/{id}
  void handle(RouteId route, const ApiRequest& request) override;
  void end_all_streams();

 private:
  enum class Stage : std::uint8_t { kApplied, kWaiting, kLate, kUnreachable };
  static std::string_view name_of(Stage stage);
  // The line of a receipt for one edge.
  struct EdgeProgress {
    Stage stage = Stage::kWaiting;
    std::uint64_t objects = 0;
    bool operator==(const EdgeProgress&) const = default;
  };
  struct Follower {
    std::shared_ptr<ApiCall> call;
    std::uint64_t seq = 0;
    std::map<std::string, EdgeProgress, std::less<>> last_sent = {};
    bool has_ended = false;
  };
  struct Totals {
    std::size_t edges = 0, applied = 0, waiting = 0, late = 0, unreachable = 0;
    std::uint64_t objects = 0;
    void add(const EdgeProgress& line);
    bool is_complete() const { return applied == edges; }
    void write(wire::JsonWriter& to) const;
  };

  EdgeProgress edge_progress(const EdgeRecord& edge, std::uint64_t seq) const;
  void write_progress(const EdgeRecord& edge, std::uint64_t seq, const EdgeProgress& line,
                      wire::JsonWriter& to) const;
  // Sends the line of an edge to a follower if it has changed; returns the line.
  EdgeProgress send_if_changed(Follower& follower, const EdgeRecord& edge);
  void update_follower(Follower& follower);
  // Ends the lines when all edges have applied the entry.
  void finish_if_complete(Follower& follower, const Totals& sum);
  void on_report(const std::string& edge) override;
  void update_followers();

  EventLoop& loop_;
  ClusterLog& log_;
  EdgeReports& reports_;
  std::map<ApiCall*, Follower> followers_;
  ApiCall* last_ = nullptr;  // the last follower that the current round has updated; nullptr: no round
  std::int64_t next_update_ms_ = 0;  // the earliest time for the next round
  bool has_new_report_ = false;      // an edge has reported since the last round
  Timer timer_;
};

}  // namespace meridian::control

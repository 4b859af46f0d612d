#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "control-plane/api/server/api_request.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"

namespace meridian::control {

// Serves purge receipts, which list the edges that have reported applying a log entry. A client gets the
// current receipt, or a stream of updates until all edges have applied the entry. Updates use only a small
// share of the loop's time, regardless of the number of clients and edges. Runs on the cluster log's event
// loop.
class PurgeReceiptRoutes final : public RouteHandler, private EdgeReportObserver {
 public:
  // Maximum number of clients that stream receipts at a time; further clients get 503.
  static constexpr std::size_t kMaxFollowers = 512;
  static constexpr std::int64_t kUpdateIntervalMs = 200;

  PurgeReceiptRoutes(EventLoop& loop, ClusterLog& log, EdgeReports& reports);
  ~PurgeReceiptRoutes();
  PurgeReceiptRoutes(const PurgeReceiptRoutes&) = delete;
  PurgeReceiptRoutes& operator=(const PurgeReceiptRoutes&) = delete;

  // Handles GET /v1/purges/{id}.
  void handle(RouteId route, const ApiRequest& request) override;
  void end_all_streams();

 private:
  enum class Stage : std::uint8_t { kApplied, kWaiting, kLate, kUnreachable };
  static std::string_view purge_stage_name(Stage stage);
  // One edge's progress in applying a purge's log entry.
  struct EdgeProgress {
    Stage stage = Stage::kWaiting;
    std::uint64_t objects = 0;
    bool operator==(const EdgeProgress&) const = default;
  };
  struct Follower {
    std::shared_ptr<ApiCall> call;
    std::uint64_t seq = 0;
    std::string tenant;
    std::map<std::string, EdgeProgress, std::less<>> last_sent = {};
    bool has_ended = false;
  };
  struct ReceiptTotals {
    std::size_t edges = 0, applied = 0, waiting = 0, late = 0, unreachable = 0;
    std::uint64_t objects = 0;
    void add(const EdgeProgress& line);
    bool is_complete() const { return applied == edges; }
    void write(wire::JsonWriter& to) const;
  };

  // Returns true if the edge has stopped cleanly without applying the entry. Receipts do not count such an
  // edge.
  bool has_stopped_before(const EdgeRecord& edge, std::uint64_t seq) const;
  EdgeProgress edge_purge_progress(const EdgeRecord& edge, std::uint64_t seq) const;
  void write_edge_progress_json(const EdgeRecord& edge, std::uint64_t seq, const EdgeProgress& line,
                                wire::JsonWriter& to) const;
  // Sends one edge's purge progress to a streaming client if it has changed. Returns the progress last sent
  // to that client. Sends nothing to a client whose send queue is full, so the result may be out of date.
  EdgeProgress send_progress_if_changed(Follower& follower, const EdgeRecord& edge);
  void send_progress_to_client(Follower& follower);
  // Sends the totals and ends the stream if all edges have applied the entry.
  void end_stream_if_complete(Follower& follower, const ReceiptTotals& sum);
  void on_report(const std::string& edge) override;
  void send_progress_to_all_clients();

  EventLoop& loop_;
  ClusterLog& log_;
  EdgeReports& reports_;
  std::map<ApiCall*, Follower> followers_;
  // Where send_progress_to_all_clients() resumes: the client that it updated last; nullptr after a full pass.
  ApiCall* last_ = nullptr;
  std::int64_t next_update_ms_ = 0;  // earliest start of the next update round
  bool has_new_report_ = false;      // true if an edge has reported since the last update round
  Timer timer_;
};

}  // namespace meridian::control

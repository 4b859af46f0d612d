#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "edge/control/control_state.h"
#include "edge/control/monitoring_link.h"
#include "edge/control/unreported_site_traffic.h"
#include "lib/base/logger.h"
#include "lib/net/loop/event_loop.h"
#include "lib/nodes/control_node_clients.h"
#include "lib/wire/report.h"

namespace meridian::edge {

// Reports this edge's state to every control node (`POST /v1/edges/self/report`), periodically and soon after
// applying events, because purge acknowledgements depend on it. Sends one report at a time per node, and
// backs off from a node that rejects reports. Used on one event loop.
class EdgeStatusReporter {
 public:
  struct Options {
    std::int64_t interval_ms = 1000;
    std::int64_t timeout_ms = 5000;
    UnreportedSiteTraffic::CountFunction count_sites = nullptr;
    MonitoringEndpoint* monitoring = nullptr;
    // Called with true when a node refuses the edge as removed or revoked, and with false when that node
    // accepts it again or start() is called.
    std::function<void(bool)> on_expelled = nullptr;
  };
  struct Counts {
    std::uint64_t sent = 0;
    std::uint64_t failures = 0;  // reports that got no response or a non-2xx response
  };
  // Delay before an early report, so that several changes are coalesced into one report.
  static constexpr std::int64_t kCoalesceMs = 20;
  // Backoff after a node rejects a report. It is shorter than the silence for which a node waits, because a
  // restored node accepts the edge again at the operator's decision.
  static constexpr std::int64_t kRefusedPauseMs = 3000;

  // Called when a control node accepts a report, with the node's index and the response body.
  using AcceptedCallback = std::function<void(std::size_t server, std::string_view body)>;

  // Parameters:
  // - `fill` is a callback that adds the edge's own data to a report: name, region, version, load, counts and
  //   configuration.
  // - `logger` receives the reason if the cluster no longer accepts this edge.
  // - `reached` is called with the index of a node that starts accepting reports again.
  EdgeStatusReporter(EventLoop& loop, ControlNodeClients& servers, ControlState& state,
                     const Options& options, std::function<void(wire::EdgeStatusReport&)> fill, Logger logger,
                     std::function<void(std::size_t)> reached, AcceptedCallback on_accepted = nullptr);
  ~EdgeStatusReporter();
  EdgeStatusReporter(const EdgeStatusReporter&) = delete;
  EdgeStatusReporter& operator=(const EdgeStatusReporter&) = delete;

  // Starts reporting. When called again, also retries nodes that have refused this edge.
  void start();
  // Schedules an early report. Call after a change that others are waiting for.
  void schedule_report();
  const Counts& counts() const { return counts_; }

 private:
  struct Node {
    std::unique_ptr<AsyncOperation> running;
    std::int64_t not_before_ms = 0;
    // Sequence number of the last widened purge that the report in flight lists. A purge is widened if this
    // edge could not fully parse it and so purged more than requested.
    std::uint64_t widened_up_to = 0;
    bool wants_more = false;     // true if another report is needed after the report in flight
    bool accepted_last = false;  // the node accepted the last report
    bool has_expelled = false;   // the node has expelled the edge, and has accepted no report since

    // The event log format version that this control node supports; see wire::OutdatedControlNode. nullopt
    // until the first report has succeeded or failed.
    std::optional<std::uint64_t> log_format;
  };
  void send_report_to_all_nodes();
  void send_report(std::size_t index);
  void on_response(std::size_t index, const Result<http::ClientResponse>& answer);
  std::string build_report_json(std::size_t index);
  std::optional<wire::OutdatedControlNode> find_outdated_control_node(std::size_t reader) const;
  void on_rejection(Node& node, const http::ClientResponse& answer);
  void set_expelled(bool is_expelled);

  EventLoop& loop_;
  ControlNodeClients& servers_;
  ControlState& state_;
  const Options options_;
  const std::function<void(wire::EdgeStatusReport&)> fill_;
  const Logger logger_;
  const std::function<void(std::size_t)> reached_;
  const AcceptedCallback on_accepted_;
  std::string logged_rejection_;
  std::map<std::size_t, Node> nodes_;
  std::map<std::size_t, UnreportedSiteTraffic> site_counts_;  // by node
  std::optional<MonitoringLink> monitoring_;
  bool is_started_ = false;
  bool is_expelled_ = false;
  Counts counts_;
  Timer regular_;
  Timer coalesce_timer_;
};

}  // namespace meridian::edge

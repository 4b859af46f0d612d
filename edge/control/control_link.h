#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/schema/edge_config.h"
#include "edge/control/control_state.h"
#include "edge/control/edge_status_reporter.h"
#include "edge/control/event_stream_client.h"
#include "edge/control/live_traffic_query_responder.h"
#include "edge/control/neighbour_event_fetcher.h"
#include "edge/control/purge_forwarder.h"
#include "edge/control/stop_notifier.h"
#include "lib/base/backoff.h"
#include "lib/base/logger.h"
#include "lib/net/loop/event_loop.h"
#include "lib/net/socket/connect.h"
#include "lib/nodes/control_node_clients.h"
#include "lib/nodes/control_node_discovery.h"

namespace meridian::edge {

// A snapshot of the control plane connection's state, for metrics and operators.
struct ControlLinkStatus {
  bool is_up = false;
  bool is_node_current = true;  // false if the followed node has lost its store
  bool owns_journal = false;    // true if this process holds the journal lock and writes the journal
  bool distrusts_cache = false;
  bool has_servers = false;
  std::string server;
  std::string down_reason;      // why the event stream is down
  std::string journal_error;    // why the journal cannot be written
  std::int64_t silent_ms = -1;  // time since the last event; -1 if none has arrived
  LogPosition durable;
  std::uint64_t epoch = 0;
  std::uint64_t era = 0;
  std::uint64_t seen = 0;  // highest sequence number of the event log that any control node has reported
  ControlState::Counts state;
  EventStreamClient::Counts stream;
  EdgeStatusReporter::Counts reports;
  NeighbourEventFetcher::Counts neighbours;
  std::size_t purges = 0;                   // pending client PURGE requests
  std::uint64_t rejected_live_queries = 0;  // number of rejected operator queries for live requests
};

// An edge's connection to its control plane. It has these tasks:
// - follow the event stream, or fetch events from neighboring edges while the stream is down
// - send status reports
// - forward the purge requests of clients
// - retry failed writes to the journal
//
// If no control nodes are configured, the edge numbers its clients' purges itself and writes them to the same
// journal. Used on one event loop; the state and the loop must outlive it.
class ControlLink {
 public:
  struct Dependencies {
    EventLoop& loop;
    ControlState& state;
    std::function<void(wire::EdgeStatusReport&)> fill_report;
    Logger logger;
    std::function<void()> on_change;  // called when status() has changed

    // Called when a node rejects this edge's certificate, or the edge rejects the node's.
    std::function<void()> on_refused = nullptr;
    // Source of the live requests that operators may query; nullptr disables queries.
    live::LiveQueryRunner* requests = nullptr;
    UnreportedSiteTraffic::CountFunction count_sites =
        nullptr;  // supplies per-site request counts for reports
    MonitoringEndpoint* monitoring = nullptr;
    std::function<void(bool)> on_expelled = nullptr;  // see EdgeStatusReporter::Options
  };
  // Creates the link. `token` is the bearer token and may be empty.
  [[nodiscard]] static Result<std::unique_ptr<ControlLink>> create(Dependencies parts,
                                                                   const config::ControlLinkConfig& config,
                                                                   ControlNodeClients::Options nodes,
                                                                   std::string token);
  ~ControlLink();
  ControlLink(const ControlLink&) = delete;
  ControlLink& operator=(const ControlLink&) = delete;

  // Starts the link. `has_credentials` is true if the edge has credentials for the nodes; otherwise the link
  // connects only after reconnect().
  void start(bool has_credentials);
  // Releases the journal to another process. This process still receives and applies the control plane's
  // events, but writes nothing.
  void release_journal_lock();
  // Makes an edge with a certificate announce its stops and returns. Call before the first request is served.
  void enable_stop_notices(ssd::Disk& disk);
  // Announces a clean stop, unless another process of this edge runs. Then calls `done`.
  void announce_stop(std::function<void()> done);
  // Schedules a report, because its content has changed.
  void schedule_status_report() {
    if (reporter_) reporter_->schedule_report();
  }
  // Sets the bearer token for all further requests to the control nodes.
  void set_token(std::string token) {
    if (servers_) servers_->set_token(std::move(token));
  }
  // Reconnects to the nodes. Call when the edge has a new certificate, because a stream opened with the old
  // certificate ends when that expires.
  void reconnect();
  NeighbourEventFetcher& neighbour_fetcher() { return *neighbour_fetcher_; }
  // Purges the whole fleet, or only this edge if no node is configured.
  void submit_purge(ForwardedPurge request, PurgeForwarder::Done done);
  // Returns the events after `from` for a neighboring edge, or nullopt if they are no longer buffered.
  std::optional<std::string> serialized_events_after(const LogPosition& from) const;
  ControlLinkStatus status() const;

 private:
  ControlLink(Dependencies parts, const config::ControlLinkConfig& config);
  void fill_report(wire::EdgeStatusReport& report);
  void on_events_applied();
  void recover_journal();
  void purge_locally(const wire::Purge& purge, const PurgeForwarder::Done& done);
  void start_standalone_log_if_needed();
  bool was_control_plane_removed() const;
  std::string control_plane_removed_message() const;
  std::uint64_t next_local_purge_seq();

  Dependencies deps_;
  const config::ControlLinkConfig config_;
  std::unique_ptr<Resolver> resolver_;
  std::unique_ptr<ControlNodeClients> servers_;  // nullptr if no control nodes are configured
  std::unique_ptr<ControlNodeDiscovery> discovery_;
  std::unique_ptr<EventStreamClient> stream_;
  std::unique_ptr<LiveTrafficQueryResponder> live_queries_;  // nullptr if live-request queries are disabled
  std::unique_ptr<EdgeStatusReporter> reporter_;
  std::unique_ptr<PurgeForwarder> forwarder_;
  std::unique_ptr<StopNotifier> stop_notifier_;  // nullptr without enable_stop_notices()
  std::unique_ptr<NeighbourEventFetcher> neighbour_fetcher_;
  // Sequence number of the last purge that this edge numbered itself, without a control plane.
  std::uint64_t own_seq_ = 0;
  bool has_credentials_ = false;
  bool has_released_journal_ = false;
  Backoff recovery_backoff_{500, 30'000};
  std::string logged_journal_error_;
  Timer recovery_timer_;
};

}  // namespace meridian::edge

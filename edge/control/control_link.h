#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/edge_config.h"
#include "edge/control/control_servers.h"
#include "edge/control/control_state.h"
#include "edge/control/neighbours.h"
#include "edge/control/purge_forwarder.h"
#include "edge/control/question_link.h"
#include "edge/control/reporter.h"
#include "edge/control/stream_link.h"
#include "lib/net/connect.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// The state of the link, for metrics and operators; a copy.
struct ControlLinkStatus {
  bool is_up = false;
  bool owns_journal = false;  // this process writes the journal
  bool distrusts_cache = false;
  bool has_servers = false;
  std::string server;
  std::string down_reason;      // the reason why there is no event stream
  std::string journal_error;    // the reason why the journal is not written
  std::int64_t silent_ms = -1;  // since the last event; -1: there was none
  LogPosition durable;
  std::uint64_t epoch = 0;
  std::uint64_t era = 0;
  std::uint64_t seen = 0;  // the largest seq that any node has named
  ControlState::Counts state;
  EventStreamClient::Counts stream;
  EdgeStatusReporter::Counts reports;
  NeighbourEventFetcher::Counts neighbours;
  std::size_t purges = 0;                   // PURGE requests of clients that are waiting
  std::uint64_t rejected_live_queries = 0;  // about live requests
};

// The whole link of an edge to its control plane: the event stream, reports, purges of clients, neighbours,
// and the repair of the journal. Without servers the edge is its own control plane: purges of its clients
// form a history of its own, kept in the same journal. On one loop; the state and the loop outlive it.
class ControlLink {
 public:
  struct Dependencies {
    EventLoop& loop;
    ControlState& state;
    std::function<void(wire::EdgeStatusReport&)> fill_report;
    std::function<void(const std::string&)> say;
    std::function<void()> on_change;  // status() has changed
    // A node has refused this edge's certificate, or the edge the node's.
    std::function<void()> on_refused = nullptr;
    // The requests that operators may look at; nullptr: none.
    live::LiveRequestSource* requests = nullptr;
    PendingSiteCounts::CountFunction count_sites = nullptr;  // for reports
  };
  // `tls`: for servers of https. `token` may be empty.
  [[nodiscard]] static Result<std::unique_ptr<ControlLink>> create(Dependencies parts,
                                                                   const config::ControlLinkConfig& config,
                                                                   const std::string& edge_name,
                                                                   std::shared_ptr<TlsClientContext> tls,
                                                                   std::string token);
  ~ControlLink();
  ControlLink(const ControlLink&) = delete;
  ControlLink& operator=(const ControlLink&) = delete;

  // `asks`: the edge has credentials for the nodes. Without them the link connects only after ask_anew().
  void start(bool has_credentials);
  // Another process takes over. From now on this one follows the nodes but writes nothing.
  void release_journal();
  // Sends a report soon, because something in it has changed.
  void report_soon() {
    if (reporter_) reporter_->schedule_report();
  }
  // Uses this token for all further requests.
  void set_token(std::string token) {
    if (servers_) servers_->set_token(std::move(token));
  }
  // Call this when the edge has a new certificate. A stream that was opened with the previous one ends when
  // that expires.
  void reconnect();
  NeighbourEventFetcher& neighbours() { return *neighbours_; }
  // Purges the whole fleet, or only this edge if no node is configured.
  void purge(ForwardedPurge request, PurgeForwarder::Done done);
  // For a neighbour: the events after this position. Returns nothing if they are no longer kept.
  std::optional<std::string> events_after(const LogPosition& from) const;
  ControlLinkStatus status() const;

 private:
  ControlLink(Dependencies parts, const config::ControlLinkConfig& config);
  void on_events_applied();
  void recover_journal();
  void purge_locally(const wire::Purge& purge, const PurgeForwarder::Done& done);
  void begin_local_history();
  bool has_left_control_plane() const;
  std::string left_control_plane_message() const;
  std::uint64_t next_local_seq();

  Dependencies deps_;
  const config::ControlLinkConfig config_;
  std::unique_ptr<Resolver> resolver_;
  std::unique_ptr<ControlServers> servers_;  // nullptr: there are none
  std::unique_ptr<EventStreamClient> stream_;
  std::unique_ptr<LiveQueryResponder> live_queries_;  // nullptr: nobody may look at requests
  std::unique_ptr<EdgeStatusReporter> reporter_;
  std::unique_ptr<PurgeForwarder> forwarder_;
  std::unique_ptr<NeighbourEventFetcher> neighbours_;
  std::uint64_t own_seq_ = 0;  // the last number of the edge's own history
  bool has_credentials_ = false;
  bool has_released_journal_ = false;
  std::int64_t recovery_backoff_ms_;
  std::string logged_journal_error_;
  Timer recovery_timer_;
};

}  // namespace meridian::edge

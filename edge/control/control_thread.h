#pragma once

#include <atomic>
#include <functional>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/schema/edge_config.h"
#include "edge/control/address_declarer.h"
#include "edge/control/control_link.h"
#include "edge/control/control_state.h"
#include "edge/control/edge_identity.h"
#include "edge/control/peer_credentials.h"
#include "edge/control/trusted_ca_tracker.h"
#include "edge/purge/purge_index.h"
#include "lib/base/logger.h"
#include "lib/base/mutex.h"
#include "lib/net/loop/loop_thread.h"
#include "lib/net/tls/tls.h"
#include "lib/stats/registry.h"

namespace meridian::edge {

// Runs the edge's control plane communication on a background thread, so that a slow node or disk never
// delays a request. Any thread may call its methods, and gets results on the event loop that it passes.
// Created and destroyed on the main thread; outlives the workers.
class ControlThread {
 public:
  struct Dependencies {
    config::ControlLinkConfig config;
    std::string edge_name;
    PurgeIndex& index;
    bool has_persistent_tiers = false;
    // Adds this edge's data to a status report. Called on the control thread, possibly while this object is
    // being destroyed.
    std::function<void(wire::EdgeStatusReport&, const ControlLinkStatus&)> fill_report;
    Logger logger;
    // Receivers of control plane events. Called first on the thread that calls create(), and later on the
    // control thread. Must outlive this object.
    std::vector<ControlSubscriber*> subscribers = {};
    // Credentials of an edge that joins a control plane; nullptr if the edge has no identity.
    std::shared_ptr<PeerCredentials> credentials = {};
    // Called on the control thread when the certificate for peer connections has changed, so that they must
    // be reopened.
    std::function<void()> on_credentials = {};
    // Called on the control thread when the edge has been removed or revoked, or is accepted again.
    std::function<void(bool is_expelled)> on_expelled = {};
    // Supplies data about current client requests when an operator queries them through the control plane.
    // nullptr disables such queries. Used on the control thread.
    live::LiveQueryRunner* requests = nullptr;
    // Supplies per-site request counts for reports; may be nullptr. Called on the control thread.
    UnreportedSiteTraffic::CountFunction count_sites = nullptr;
    MonitoringEndpoint* monitoring = nullptr;
    std::int64_t started_ms = 0;  // of the process, as in its reports
    // Called at least five times a second, on the control thread once that runs.
    std::function<void(const ControlLinkStatus&)> on_status = [](const ControlLinkStatus&) {};
  };
  // Reads the stored state and applies its purges. Call start() next.
  [[nodiscard]] static Result<std::unique_ptr<ControlThread>> create(Dependencies parts);
  ~ControlThread();
  ControlThread(const ControlThread&) = delete;
  ControlThread& operator=(const ControlThread&) = delete;

  // After a clean stop, waits up to a second for the missed purges, so that a ready edge has a usable cache.
  void start();
  // Blocks until the control nodes know of the clean stop, or have timed out. Stop the workers first.
  void announce_stop();
  // Releases the journal lock for another process of this edge. This process keeps receiving control plane
  // events, but no longer writes them to disk.
  void release_journal();
  void schedule_status_report();
  // Rereads the token file. On failure, the old token stays in use.
  [[nodiscard]] Result<void> reload_token();
  // Rereads the declaration of an edge that was started with --join, and sends it if it has changed.
  void reload_declaration();
  void set_neighbours(std::vector<NeighbourEdge> neighbours, const SocketAddress& self,
                      std::string peer_header, std::shared_ptr<TlsClientContext> tls);

  // Submits a purge. `done` is called on `loop`, which must outlive the control thread.
  void submit_purge(ForwardedPurge request, EventLoop& loop, PurgeForwarder::Done done);
  using EventsDone = std::function<void(std::optional<std::string>)>;
  void fetch_events_after(const LogPosition& from, EventLoop& loop, EventsDone done);

  // Returns what other threads need to reach the control nodes with the edge's certificate; nullopt if the
  // edge has no identity.
  std::optional<ControlNodeClients::Options> control_node_options() const {
    if (!identity_) return std::nullopt;
    return ControlNodeClients::Options{nodes_, identity_->tls(), std::to_string(system_random().next_u64())};
  }
  // Returns true if control nodes are configured for this edge.
  bool has_control_nodes() const { return !deps_.config.servers.empty(); }
  // Returns true if purges may complete without this process: another process of this edge holds the journal
  // lock, as during an upgrade, or the log lists the edge as stopped.
  bool may_lack_completed_purges() const {
    return may_lack_completed_purges_.load(std::memory_order_acquire);
  }
  // Returns true if the event stream is open and this edge has caught up with the fleet's state.
  bool is_caught_up() const { return is_caught_up_.load(std::memory_order_relaxed); }
  ControlLinkStatus status() const EXCLUDES(mutex_);
  void report_metrics(stats::MetricSink& to) const;

 private:
  explicit ControlThread(Dependencies parts) : deps_(std::move(parts)) {}
  [[nodiscard]] Result<void> load_state_and_create_link();
  // Loads the identity of an edge that joins a control plane. The edge presents its certificate to https
  // nodes.
  [[nodiscard]] Result<void> load_edge_identity();
  // Logs a message if the name in the certificate differs from the configured name.
  void warn_on_name_mismatch() const;
  // Adds to the report how many objects each recent purge has matched at this edge.
  void add_purge_match_counts(wire::EdgeStatusReport& report) const;
  void update_peer_credentials();
  void end_catching_up();
  void publish_status() EXCLUDES(mutex_);

  Dependencies deps_;
  const std::shared_ptr<ControlNodeAddresses> nodes_ =
      std::make_shared<ControlNodeAddresses>(deps_.config.servers, deps_.config.data_folder);
  PurgeIndexSink sink_{deps_.index};
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<Resolver> resolver_;
  std::unique_ptr<EdgeIdentity> identity_;     // nullptr if the edge has no identity
  std::unique_ptr<AddressDeclarer> declarer_;  // nullptr unless the edge was started with --join
  std::unique_ptr<TrustedCaTracker> trust_;
  std::unique_ptr<ControlState> state_;
  std::unique_ptr<ControlLink> link_;
  std::unique_ptr<Timer> publish_timer_, catch_up_limit_;
  // Guards the connection status, which metrics scrapes and operators read. Held while it is copied.
  mutable Mutex mutex_;
  ControlLinkStatus status_ GUARDED_BY(mutex_);
  std::int64_t status_ms_ GUARDED_BY(mutex_) = 0;
  std::atomic<bool> may_lack_completed_purges_{false};
  std::optional<std::promise<void>> caught_up_;  // set until end_catching_up()
  std::atomic<bool> is_caught_up_{false};
  LoopThread thread_;
};

}  // namespace meridian::edge

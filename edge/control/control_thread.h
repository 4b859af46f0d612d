#pragma once

#include <atomic>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "config/edge_config.h"
#include "edge/control/control_link.h"
#include "edge/control/control_state.h"
#include "edge/control/edge_identity.h"
#include "edge/control/peer_credentials.h"
#include "edge/control/trust_follower.h"
#include "edge/purge/purge_index.h"
#include "lib/base/mutex.h"
#include "lib/net/event_loop.h"
#include "lib/net/tls.h"
#include "lib/stats/registry.h"

namespace meridian::edge {

// The thread of an edge that communicates with its control plane, so that neither a slow node nor a slow disk
// delays a request. Any thread may call it; answers arrive on the given loop. Created and destroyed on the
// main thread, before and after the workers.
class ControlThread {
 public:
  struct Dependencies {
    config::ControlLinkConfig config;
    std::string edge_name;
    PurgeIndex& index;
    bool has_lasting_tiers = false;
    // Called on this thread, which keeps running while this object is destroyed.
    std::function<void(wire::EdgeStatusReport&, const ControlLinkStatus&)> fill_report;
    std::function<void(const std::string&)> say;
    // Called first on the thread that calls open(), and then on this one. Must outlive this object.
    std::vector<ControlSubscriber*> subscribers = {};
    // For an edge that joins a control plane; nullptr: the edge has no identity.
    std::shared_ptr<PeerCredentials> credentials = {};
    // Called on this thread when the certificate for other edges has changed, so that connections to them
    // must be opened again.
    std::function<void()> on_credentials = {};
    // The requests that operators may look at, used on this thread; nullptr: none.
    live::LiveRequestSource* requests = nullptr;
    // For reports, on this thread; nullptr: they say nothing of sites.
    PendingSiteCounts::CountFunction count_sites = nullptr;
  };
  // Reads the stored state, after which purges are in force. Call start() next.
  [[nodiscard]] static Result<std::unique_ptr<ControlThread>> open(Dependencies parts);
  ~ControlThread();
  ControlThread(const ControlThread&) = delete;
  ControlThread& operator=(const ControlThread&) = delete;

  void start();
  // Another process takes over. This one continues to follow the nodes but writes nothing.
  void release_journal();
  void report_soon();
  // Reads the token's file again; on failure the old token stays in use.
  [[nodiscard]] Result<void> reload_token();
  void set_neighbours(std::vector<Neighbour> neighbours, const SocketAddress& self, std::string peer_header,
                      std::shared_ptr<TlsClientContext> tls);

  // `done` is called on `loop`, which outlives this thread.
  void purge(ForwardedPurge request, EventLoop& loop, PurgeForwarder::Done done);
  using EventsDone = std::function<void(std::optional<std::string>)>;
  void events_after(const LogPosition& from, EventLoop& loop, EventsDone done);

  // For further connections to the nodes, with the edge's certificate; nullptr: the edge does not join.
  std::shared_ptr<TlsClientContext> identity_tls() const { return identity_ ? identity_->tls() : nullptr; }
  // Whether this edge follows a control plane instead of keeping a history of its own.
  bool has_servers() const { return !deps_.config.servers.empty(); }
  // Whether another process of this edge acknowledges purges. This process may not have received them yet.
  bool is_journal_locked_elsewhere() const { return is_locked_elsewhere_.load(std::memory_order_acquire); }
  // Whether the event stream is open, and this edge has caught up, so that it knows the fleet's current
  // state.
  bool is_caught_up() const { return is_caught_up_.load(std::memory_order_relaxed); }
  ControlLinkStatus status() const EXCLUDES(mutex_);
  void report_metrics(stats::MetricSink& to) const;

 private:
  explicit ControlThread(Dependencies parts) : deps_(std::move(parts)) {}
  [[nodiscard]] Result<void> prepare();
  // Opens the identity of an edge that joins. The edge shows its certificate to https nodes.
  [[nodiscard]] Result<void> open_identity();
  // Logs a message if the name in the certificate differs from the one in the configuration.
  void warn_on_name_mismatch() const;
  // Adds the number of objects that the newest purges have matched here so far.
  void add_purge_hits(wire::EdgeStatusReport& report) const;
  void update_peer_credentials();
  void publish_status() EXCLUDES(mutex_);

  Dependencies deps_;
  PurgeIndexSink sink_{deps_.index};
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<Resolver> resolver_;
  std::unique_ptr<EdgeIdentity> identity_;  // nullptr: it has none
  std::unique_ptr<TrustedCaTracker> trust_;
  std::unique_ptr<ControlState> state_;
  std::unique_ptr<ControlLink> link_;
  std::unique_ptr<Timer> publish_timer_;
  // Guards the state of the connection, which scrapes and operators read. Held while it is copied.
  mutable Mutex mutex_;
  ControlLinkStatus status_ GUARDED_BY(mutex_);
  std::int64_t status_ms_ GUARDED_BY(mutex_) = 0;
  std::atomic<bool> is_locked_elsewhere_{false};
  std::atomic<bool> is_caught_up_{false};
  std::thread thread_;
};

}  // namespace meridian::edge

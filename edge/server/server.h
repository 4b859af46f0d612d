#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "edge/access/password_checker.h"
#include "edge/announce/route_announcer.h"
#include "edge/certificates/certificate_thread.h"
#include "edge/fleet/fleet_agent.h"
#include "edge/fleet/fleet_subscriptions.h"
#include "edge/fleet/steering_updater.h"
#include "edge/listen/inherited_sockets.h"
#include "edge/listen/listeners.h"
#include "edge/origins/known_address_file.h"
#include "edge/problems/problem_list.h"
#include "edge/server/active_sites.h"
#include "edge/server/admission_control_state.h"
#include "edge/server/background_config_reader.h"
#include "edge/server/bucket_credentials_reloader.h"
#include "edge/server/config_loader.h"
#include "edge/server/config_memory_limiter.h"
#include "edge/server/geo_databases.h"
#include "edge/server/graceful_shutdown.h"
#include "edge/server/memory_trimmer.h"
#include "edge/server/problem_monitor.h"
#include "edge/server/purge_index_owner.h"
#include "edge/server/quic_port_retrier.h"
#include "edge/server/request_telemetry.h"
#include "edge/server/restart_required_check.h"
#include "edge/server/secret_updater.h"
#include "edge/server/tiered_cache.h"
#include "edge/server/tls_file_reloader.h"
#include "edge/sites/traffic_evidence.h"
#include "edge/upgrade/predecessor_process.h"
#include "edge/worker/worker_pool.h"
#include "lib/base/logger.h"
#include "lib/base/result.h"
#include "lib/net/loop/event_loop.h"
#include "lib/stats/registry.h"

namespace meridian::edge {

// One edge process. Connects the components and calls them in the right order at startup, in a reload, in an
// upgrade and at shutdown. All other state and logic is in the components, which do not depend on this class.
// Main thread only.
class Server {
 public:
  // Reads the edge's configuration file, at the start and for each reload.
  using Load = ConfigLoader::Load;

  // Creates all components, opens the listeners and starts the workers. Leaves nothing behind on failure. In
  // an upgrade, `inherited` holds the sockets of `predecessor`, which also hands over its SSD tier.
  [[nodiscard]] static Result<std::unique_ptr<Server>> start(EventLoop& main_loop, Load load,
                                                             InheritedSockets inherited, Logger logger,
                                                             PredecessorProcess* predecessor = nullptr);
  ~Server();
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Loads the configuration again and reopens the access log. On failure the old configuration stays in
  // force. Returns a summary, which names the changed keys that need a restart.
  [[nodiscard]] Result<std::string> reload();
  // Like reload(), but reads a large configuration on another thread, so that the admin listener keeps
  // answering. Calls that arrive meanwhile result in one more reload, which calls only the last `done`.
  void reload_in_background(std::function<void(const Result<std::string>&)> done);
  void reopen_access_log();
  // Announces the service addresses, if any are configured. Call it again if another process may have changed
  // the network devices.
  [[nodiscard]] Result<void> announce_addresses();
  // Starts a graceful shutdown; see GracefulShutdown.
  void drain(std::function<void()> done) { drain_->begin(std::move(done)); }
  bool is_draining() const { return drain_->has_begun(); }

  // Completes an upgrade in the new process. From now on this process owns the files that both share, and it
  // keeps running even if the previous process fails. Also called after an ordinary start.
  void take_over_from_predecessor();
  // While the previous process drains, applies the cache removals that it reports. Call after telling the
  // previous process that this one is serving.
  void watch_predecessor_removals(PredecessorProcess& predecessor) {
    cache_->watch_predecessor_removals(predecessor);
  }

  // Sets whether a successor process is serving, or may start to at any moment. Called in the old process
  // during an upgrade.
  void set_upgrade_in_progress(bool on) { purges_->set_upgrade_in_progress(on, sites()); }
  bool is_upgrade_in_progress() const { return purges_->is_upgrade_in_progress(); }
  // Stops accepting connections, so that the successor process gets all new ones. Then calls `done`.
  void stop_listening(std::function<void()> done) { workers_->stop_listening(std::move(done)); }
  // Leaves the shared files and the network devices to the successor. Call drain() next.
  void hand_over_to_successor();

  // Returns the admin listener's TLS context, or nullptr if it uses plain HTTP.
  std::shared_ptr<TlsServerContext> admin_tls() const;
  // Sets the admin listener's port for the reports to the control plane.
  void set_admin_port(std::uint16_t port);

  const config::EdgeConfig& config() const { return sites_.config(); }
  const SiteTable& sites() const { return *sites_.site_table(); }
  const FleetConfigLoader& fleet_config_loader() const { return loader_.fleet_config_loader(); }
  // Returns the control thread, or nullptr if the edge has no `control` section.
  ControlThread* control_thread() const { return agent_ ? &agent_->control_thread() : nullptr; }
  // Returns the changed configuration keys that take effect only after a restart.
  const std::vector<std::string>& keys_needing_restart() const {
    return restart_check_->config_keys_needing_restart();
  }
  stats::MetricsRegistry& metrics_registry() { return *registry_; }
  PurgeIndex& purges() { return purges_->index(); }
  LocalPurgeApplier& local_purges() { return purges_->local_purges(); }
  live::LiveQueryRunner& live_queries() { return live_queries_; }
  const WorkerCounters& worker_counters() const { return *counters_; }
  const TieredCache& cache() const { return *cache_; }
  const Listeners& listeners() const { return *listeners_; }
  const WorkerPool& workers() const { return *workers_; }
  const RouteAnnouncer& route_announcer() const { return announcer_; }
  const GeoDatabases& geo_databases() const { return *geo_; }
  const DnsFailureTracker& dns_failures() const { return sites_.dns_failures(); }
  const ProblemList& problems() const { return problems_; }
  ManagedCertificates& managed_certificates() { return certificates_.certificates(); }
  CertificateThread& certificate_thread() { return certificates_; }
  void accept_traffic_as_usual() { problem_monitor_->accept_traffic_as_usual(); }

 private:
  Server(EventLoop& main_loop, Load load, Logger logger);
  // The steps of start(), in order.
  [[nodiscard]] Result<void> load_sites();
  [[nodiscard]] Result<void> join_fleet(bool is_upgrade);
  void create_secret_updater(bool is_upgrade);
  [[nodiscard]] Result<void> create_cache();
  [[nodiscard]] Result<void> create_workers();
  [[nodiscard]] Result<void> open_listeners(InheritedSockets& inherited);
  void start_threads();

  [[nodiscard]] Result<std::string> reload_and_record_result();
  [[nodiscard]] Result<std::string> try_reload();
  std::string commit_reload(std::shared_ptr<const SiteTable> table, Listeners::PendingListeners listeners);
  [[nodiscard]] Result<void> replace_sites(const config::EdgeConfig& config);
  void update_peers();

  // Handlers of the control plane's events.
  void apply_fleet_config();
  void activate_fleet_config(const std::shared_ptr<const DesiredFleetConfig>& overlay);
  void prefetch_from_draining_peers();
  void update_drain_state();
  void renew_peer_connections();

  void report_metrics(stats::MetricSink& to);

  // Each component references only components declared above it, so destruction in reverse order is safe.
  // There are two exceptions:
  // - Callbacks may use later members, so ~Server() first stops all threads.
  // - The workers use `passwords_` and `certificates_`, which are declared later because their threads post
  //   to the workers' event loops.
  EventLoop& main_loop_;
  const Logger logger_;
  const std::unique_ptr<stats::MetricsRegistry> registry_;
  stats::ThreadCounters& main_counters_;  // the main thread's counters
  ProblemList problems_{main_loop_.clock(), logger_};
  TrafficEvidence evidence_;
  ConfigMemoryLimiter config_memory_{main_loop_};
  ActiveSites sites_;
  std::unique_ptr<KnownAddressFile> address_file_;  // nullptr if the edge has no `control`
  HealthProbeStatus probe_status_{sites_.metric_series()};
  std::atomic<bool> is_outdated_{false};  // see FleetSubscriptions::is_outdated(); workers read it
  ConfigLoader loader_;
  BackgroundConfigReader background_reader_;
  std::unique_ptr<RestartRequiredCheck> restart_check_;
  RouteAnnouncer announcer_;
  std::unique_ptr<FleetSubscriptions> subscriptions_;
  std::unique_ptr<WorkerCounters> counters_;
  LiveQueryDispatcher live_queries_;
  std::unique_ptr<PurgeIndexOwner> purges_;
  std::unique_ptr<FleetAgent> agent_;       // nullptr if the edge has no `control`
  std::unique_ptr<SecretUpdater> secrets_;  // nullptr unless the edge joins a control plane
  std::unique_ptr<TieredCache> cache_;
  std::unique_ptr<RequestTelemetry> telemetry_;
  std::unique_ptr<AdmissionControlState> limits_;
  const std::shared_ptr<CertificateStore> certificate_store_ = std::make_shared<CertificateStore>();
  std::unique_ptr<Listeners> listeners_;
  std::unique_ptr<WorkerPool> workers_;
  // Declared after `workers_`, because the threads of these two members post to the workers' event loops, and
  // must stop before those loops are destroyed. The workers' requests are destroyed earlier, in ~Server().
  PasswordChecker passwords_;
  CertificateThread certificates_;
  std::unique_ptr<TlsFileReloader> tls_files_;
  std::unique_ptr<QuicPortRetrier> quic_port_retrier_;
  std::unique_ptr<BucketCredentialsReloader> bucket_credentials_;
  std::unique_ptr<GeoDatabases> geo_;
  std::unique_ptr<SteeringUpdater> steering_;
  std::unique_ptr<GracefulShutdown> drain_;
  std::unique_ptr<MemoryTrimmer> trimmer_;
  std::unique_ptr<ProblemMonitor> problem_monitor_;
  std::unique_ptr<stats::MetricsRegistry::SourceHandle> metrics_source_;
};

}  // namespace meridian::edge

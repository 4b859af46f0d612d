#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "edge/access/key_keeper.h"
#include "edge/access/password_checker.h"
#include "edge/announce/announcer.h"
#include "edge/announce/news_follower.h"
#include "edge/certificates/certificate_thread.h"
#include "edge/control/control_thread.h"
#include "edge/control/fleet_source.h"
#include "edge/control/map_sight.h"
#include "edge/control/peer_credentials.h"
#include "edge/fill/fill_table.h"
#include "edge/fill/recall_table.h"
#include "edge/fleet/pid_file.h"
#include "edge/forms/form_maker.h"
#include "edge/health/observer_settings.h"
#include "edge/health/origin_sight.h"
#include "edge/health/region_follower.h"
#include "edge/limits/overload_gauge.h"
#include "edge/limits/rate_counts.h"
#include "edge/listen/inherited_sockets.h"
#include "edge/listen/listeners.h"
#include "edge/origins/name_lookups.h"
#include "edge/origins/origin_prober.h"
#include "edge/peers/drained_regions.h"
#include "edge/purge/local_purges.h"
#include "edge/purge/purge_index.h"
#include "edge/sites/site_metrics.h"
#include "edge/sites/site_names.h"
#include "edge/sites/site_table.h"
#include "edge/store/cold_tiers.h"
#include "edge/store/hot_list.h"
#include "edge/store/purge_sweep.h"
#include "edge/store/ssd_copier.h"
#include "edge/store/ssd_keeper.h"
#include "edge/telemetry/access_log.h"
#include "edge/telemetry/tracing.h"
#include "edge/tiers/miss_ratio_curve.h"
#include "edge/tiers/ram_tier.h"
#include "edge/upgrade/predecessor.h"
#include "edge/upgrade/ssd_handover.h"
#include "edge/worker/live_query_dispatcher.h"
#include "edge/worker/worker.h"
#include "edge/worker/worker_load.h"
#include "lib/base/page_file.h"
#include "lib/base/result.h"
#include "lib/geo/keeper.h"
#include "lib/net/event_loop.h"
#include "lib/net/listener.h"
#include "lib/net/tls.h"
#include "lib/stats/registry.h"

namespace meridian::edge {

// A whole edge: its workers on their threads and what they share. Server's own methods are called on the main
// thread's loop.
class Server {
 public:
  // The source of the configuration: called at the start and for each reload.
  using Load = std::function<Result<config::EdgeConfig>()>;
  // Prints a message for operators; any thread.
  using Say = std::function<void(const std::string&)>;

  // Makes everything, listening sockets included, and starts the workers. Nothing is left behind on failure.
  // `predecessor`, which may be nullptr, is asked for its SSD tier.
  [[nodiscard]] static Result<std::unique_ptr<Server>> start(EventLoop& main_loop, Load load,
                                                             InheritedSockets inherited, Say say,
                                                             Predecessor* predecessor = nullptr);
  ~Server();

  // Loads the configuration again. A mistake leaves the old one in force. Sites, limits, certificates,
  // listeners and the capacity of RAM change; the rest needs a restart, and the answer names the changed keys
  // that need one. The access log is opened again in any case.
  [[nodiscard]] Result<std::string> reload();
  // The listeners are open: announces the service addresses, if there are some to announce. Call again when
  // the devices may have been changed.
  [[nodiscard]] Result<void> announce();
  const Announcer& announcer() const { return announcer_; }
  // Sends clients elsewhere, stops accepting, finishes running requests within the drain timeout, then calls
  // `done`.
  void drain(std::function<void()> done);
  bool draining() const { return draining_; }
  // This process serves from now on, whatever happens to its predecessor.
  void take_over() {
    if (running_) running_->take();
    is_committed_ = true;
    save_site_names();
    set_successor_may_serve(false);
  }
  // Receives the remaining messages of a draining predecessor. Call this after the predecessor was told that
  // this process serves.
  void follow(Predecessor& predecessor);
  // For a successor. Returns nullptr if there is no SSD tier.
  SsdHandover* ssd_handover() const { return handover_.get(); }
  // How long copying memory to the SSD tier may take.
  std::int64_t most_copy_ms() const { return config().drain_timeout_ms / 4 * 3; }
  // Whether another process of this edge serves, or may serve at any moment.
  void set_successor_may_serve(bool on);
  // The successor serves at the same sockets: accepts no more clients, then calls `done`.
  void leave_clients(std::function<void()> done);
  // From now on this process leaves shared files to the successor.
  void hand_over();
  // The link to the control plane; nullptr: there is none.
  const ControlThread* control() const { return control_.get(); }
  // The part of the fleet's configuration that is in force.
  const FleetSource& fleet() const { return fleet_; }

  const config::EdgeConfig& config() const { return table_->config(); }
  // The keys whose values differ from those at the start of this process, and that take effect only at a
  // restart.
  const std::vector<std::string>& waits_for_restart() const { return waits_for_restart_; }
  const SiteTable& sites() const { return *table_; }
  stats::Registry& registry() { return *registry_; }
  // For the admin listener; nullptr: it speaks plain HTTP.
  std::shared_ptr<TlsServerContext> admin_tls() const {
    return config().admin.has_tls ? credentials_->admin() : nullptr;
  }
  // The admin listener is open. From now on the control plane is told where it is.
  void tell_admin_port(std::uint16_t port) { admin_port_.store(port, std::memory_order_relaxed); }
  RamTier& ram() { return *ram_; }
  ColdTiers& cold() { return cold_; }
  // The index of purges, by which everything stored here is judged; the follower of the log writes to it,
  // from a thread of its own.
  PurgeIndex& purges() { return *purges_; }
  const MissRatioCurve& miss_ratio() const { return *miss_ratio_; }
  AccessLog& log() { return *log_; }
  const geo::Keeper& places() const { return *places_; }
  // Returns nullptr unless the configuration has an SSD tier.
  SsdKeeper* ssd() const { return ssd_.get(); }
  const PurgeSweep& sweep() const { return *sweep_; }
  const NameLookups& lookups() const { return lookups_; }
  HeldCertificates& managed_certificates() { return managed_.held(); }
  // The listening sockets, for a successor; see upgrade.h.
  std::vector<const ListenSocket*> sockets() const { return listeners_->sockets(); }
  std::vector<SocketAddress> addresses() const { return listeners_->addresses(); }
  const std::vector<Listening>& listening() const { return *listeners_->current(); }
  std::vector<EventLoop*> worker_loops() const;

 private:
  struct Thread {
    std::unique_ptr<EventLoop> loop;
    std::unique_ptr<Worker> worker;
    std::thread thread;
  };

  Server(EventLoop& main_loop, Load load, Say say)
      : main_loop_(main_loop),
        fleet_(ssd::system_disk(), std::move(load)),
        say_(std::move(say)),
        turned_away_(say_),
        lookups_(say_),
        origin_prober_(lookups_, say_),
        announcer_(main_loop, say_),
        worker_load_(main_loop),
        force_cut_(main_loop, [this] { cut(); }),
        memory_timer_(main_loop, [this] { give_back_memory(); }) {}
  [[nodiscard]] Result<config::EdgeConfig> load();
  static unsigned worker_count(const config::EdgeConfig& config);
  void compare_with_start(const config::EdgeConfig& config);
  [[nodiscard]] Result<void> prepare(InheritedSockets& inherited, Predecessor* predecessor);
  [[nodiscard]] Result<void> open_cold_tiers();
  void take_ssd_from(Predecessor& predecessor);
  void take_removal(std::string_view key);
  TableParts table_parts() {
    return {credentials_, origin_prober_.board(), &lost_regions_, &site_series_, &keys_.book()};
  }
  void listen_on(Thread& thread, std::size_t index, const std::vector<Listening>& listening);
  void register_stats();
  [[nodiscard]] Result<void> open_control(std::size_t workers, bool takes_over);
  void add_sight(wire::Report& report);
  void add_areas(wire::Report& report);
  void use_regions();
  [[nodiscard]] Result<void> replace_sites(const config::EdgeConfig& config);
  void renew_links();
  void name_sites(const SiteTable& table);
  void save_site_names();
  void tell_neighbours();
  void use_limits();
  void prefetch();
  std::set<std::uint32_t> secret_sites() const;
  void open_places();
  [[nodiscard]] Result<std::string> reload_now();
  void take_fleet();
  void close_refused_paths(const std::string& name);
  void scrape(stats::Scrape& to);
  void ask_running(std::function<void(std::uint64_t)> done);
  void stop_accepting();
  void end_part_of_drain();
  void copy_to_ssd();
  void cut();
  void stop();
  void give_back_memory();

  EventLoop& main_loop_;
  FleetSource fleet_;
  std::shared_ptr<const FleetOverlay> wanted_;  // by the control plane
  bool takes_fleet_soon_ = false;
  const std::shared_ptr<bool> here_ = std::make_shared<bool>(true);
  const Say say_;
  const std::shared_ptr<CertificateStore> certificates_ = std::make_shared<CertificateStore>();
  TurnedAway turned_away_;
  NameLookups lookups_;
  OriginProber origin_prober_;
  KeyKeeper keys_{say_};
  LostRegions lost_regions_{main_loop_.clock()};
  SeriesBook site_series_;
  SiteMetrics site_metrics_;
  Announcer announcer_;
  std::unique_ptr<stats::Registry> registry_;
  stats::Sheet* sheet_ = nullptr;            // the main thread's
  std::vector<const stats::Sheet*> sheets_;  // the workers'
  MapSight map_sight_{[this, here = std::weak_ptr<bool>(here_)] {
    main_loop_.post([this, here] {
      if (!here.expired()) use_regions();
    });
  }};
  std::shared_ptr<const SteeredRegions> regions_;  // as the workers have them
  std::deque<ClientTraffic> traffic_;              // the workers'
  std::int64_t report_interval_ms_ = 0;
  std::int64_t told_areas_ms_ = 0;  // on the control plane's thread
  std::atomic<std::uint16_t> admin_port_{0};
  const std::shared_ptr<PageFile> pages_ = PageFile::create();
  std::unique_ptr<PurgeIndex> purges_;
  std::unique_ptr<LocalPurges> local_purges_;
  std::unique_ptr<SiteNames> site_names_;
  bool is_committed_ = true;  // keeps serving, whatever the outcome of an upgrade
  std::unique_ptr<RunningMark> running_;
  std::unique_ptr<FleetFollower> fleet_follower_;
  std::unique_ptr<probe::ObserverThread> observer_;  // nullptr: there is no control plane to tell
  std::unique_ptr<RegionFollower> region_follower_;
  std::unique_ptr<NewsFollower> news_follower_;
  std::unique_ptr<DrainedRegions> drained_regions_;
  std::set<std::string> draining_regions_;  // by their names
  OriginSight origin_sight_;
  std::shared_ptr<PeerCredentials> credentials_;  // of an edge that joins a control plane
  LiveBoard live_;
  std::unique_ptr<ControlThread> control_;
  ColdTiers cold_;
  std::unique_ptr<RamTier> ram_;
  std::unique_ptr<HotList> hot_list_;
  std::unique_ptr<MissRatioCurve> miss_ratio_;
  std::unique_ptr<AccessLog> log_;
  std::unique_ptr<Tracing> tracing_;  // nullptr: no request is traced
  FillTable fills_;
  RecallTable recalls_;
  std::unique_ptr<limits::RateCounts> rates_;
  std::unique_ptr<limits::OverloadGauge> overload_;
  std::atomic<std::uint64_t> connections_{0};
  std::atomic<std::uint64_t> fill_bytes_{0};
  std::shared_ptr<const SiteTable> table_;
  config::EdgeConfig began_with_;  // without sites, which a reload changes
  std::vector<std::string> waits_for_restart_;
  // Read by scrapes on the main thread only, like everything else here.
  std::int64_t loaded_s_ = 0;
  std::unique_ptr<Listeners> listeners_;
  std::vector<Thread> threads_;
  std::unique_ptr<FormMaker> form_maker_;           // ends before the loops that it posts to
  PasswordChecker passwords_;                       // the same
  CertificateThread managed_{certificates_, say_};  // ends before the loops whose handshakes it resumes
  std::shared_ptr<const geo::Locator> locator_;
  std::unique_ptr<geo::Keeper> places_;
  std::unique_ptr<stats::Registry::Source> source_;
  std::atomic<bool> draining_{false};
  std::size_t undrained_ = 0;  // workers, and the copier
  std::function<void()> drained_;
  bool is_replaced_ = false;  // another process serves
  std::unique_ptr<SsdKeeper> ssd_;
  std::unique_ptr<PurgeSweep> sweep_;
  std::unique_ptr<SsdCopier> copier_;
  std::unique_ptr<SsdHandover> handover_;
  WorkerLoad worker_load_;
  Timer force_cut_;
  std::uint64_t most_connections_ = 0;  // since memory was last given back
  std::uint64_t last_connections_ = 0;
  std::int64_t next_trim_ms_ = 0;
  Timer memory_timer_;
};

}  // namespace meridian::edge

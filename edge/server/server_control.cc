#include <sys/resource.h>

#include "config/site_settings.h"
#include "edge/fleet/control_report.h"
#include "edge/health/cut_sight.h"
#include "edge/server/server.h"
#include "edge/server/version.h"
#include "lib/wire/hop.h"

// The server's side of its link to the control plane.
namespace meridian::edge {
namespace {

// Of a report: how much of the processor time that its threads could have had it has used since the last one.
class ProcessorUse {
 public:
  explicit ProcessorUse(std::size_t threads) : threads_(static_cast<std::int64_t>(threads)) {}
  std::uint64_t permille() {
    rusage usage{};
    ::getrusage(RUSAGE_SELF, &usage);
    const std::int64_t used_us = (usage.ru_utime.tv_sec + usage.ru_stime.tv_sec) * 1'000'000 +
                                 usage.ru_utime.tv_usec + usage.ru_stime.tv_usec;
    const std::int64_t now_us = system_clock().mono_ns() / 1000;
    // Reports of several nodes come close together.
    if (now_us - at_us_ < 500'000) return last_;
    const std::int64_t could_us = (now_us - at_us_) * threads_;
    if (at_us_ != 0 && could_us > 0)
      last_ =
          static_cast<std::uint64_t>(std::min<std::int64_t>((used_us - used_us_) * 1000 / could_us, 1000));
    at_us_ = now_us;
    used_us_ = used_us;
    return last_;
  }

 private:
  const std::int64_t threads_;
  std::int64_t at_us_ = 0;
  std::int64_t used_us_ = 0;
  std::uint64_t last_ = 0;
};

}  // namespace

// Before anything that was stored can be looked up.
Result<void> Server::open_control(std::size_t workers, bool takes_over) {
  const config::EdgeConfig& config = this->config();
  if (!config.control) return {};
  const auto started_ms = main_loop_.clock().wall_ms();
  running_ = std::make_unique<RunningMark>(config.control->data_folder + "/running", takes_over);
  const auto load = std::make_shared<ProcessorUse>(workers);
  report_interval_ms_ = config.control->report_interval_ms;
  fleet_follower_ = std::make_unique<FleetFollower>(
      edge_name(config), config.region,
      [this, here = std::weak_ptr<bool>(here_)](std::shared_ptr<const FleetOverlay> overlay) {
        main_loop_.post([this, here, overlay = std::move(overlay)] {
          if (here.expired()) return;
          // At the start, and when this process takes over, all that was is told at once: only the last
          // counts.
          wanted_ = overlay;
          if (!std::exchange(takes_fleet_soon_, true)) {
            main_loop_.post([this, here] {
              if (here.expired()) return;
              takes_fleet_soon_ = false;
              take_fleet();
            });
          }
        });
      });
  observer_ = std::make_unique<probe::ObserverThread>(
      probe::ObserverThread::Parts{.program = "meridian-edge",
                                   .self = edge_name(config),
                                   .lost_requests = [this] { return lost_requests(sheets_); },
                                   .changed = [this] { control_->report_soon(); },
                                   .say = say_,
                                   .looked =
                                       [this, sight = CutSight()](const auto& seen) mutable {
                                         if (sight.ends(seen)) lost_regions_.doubt();
                                       }});
  region_follower_ = std::make_unique<RegionFollower>(
      [this](std::vector<probe::ObservedEdge> edges) { observer_->use_edges(std::move(edges)); });
  news_follower_ = std::make_unique<NewsFollower>(edge_name(config), config.region,
                                                  [this, here = std::weak_ptr<bool>(here_)] {
                                                    main_loop_.post([this, here] {
                                                      if (here.expired()) return;
                                                      if (const auto announced = announce(); !announced)
                                                        say_(announced.error().context);
                                                    });
                                                  });
  drained_regions_ = std::make_unique<DrainedRegions>(
      [this, here = std::weak_ptr<bool>(here_)](const std::set<std::string>& drained) {
        main_loop_.post([this, here, drained] {
          if (here.expired()) return;
          draining_regions_ = drained;
          prefetch();
        });
      });
  auto control = ControlThread::open(
      {.config = *config.control,
       .edge_name = edge_name(config),
       .index = *purges_,
       .has_lasting_tiers = config.cache.ssd || config.cache.memcached,
       .fill_report =
           [this, started_ms, load, name = edge_name(config), region = config.region, admin = config.admin](
               wire::Report& report, const LinkStatus& link) {
             report.edge = name;
             report.region = region;
             report.version = kVersion;
             report.started_ms = started_ms;
             report.after_crash = running_->follows_crash();
             report.draining = draining_.load(std::memory_order_relaxed);
             report.load_permille = load->permille();
             const FleetStatus fleet = fleet_.status();
             report.config_version = fleet.version;
             report.config_hash = fleet.digest;
             report.refused = fleet.refused;
             add_counts(sheets_, report);
             // What has become of this region comes by the same stream.
             if (link.is_up) lost_regions_.settle(system_clock().mono_ms() - link.silent_ms);
             add_sight(report);
             add_areas(report);
             report.metrics = metrics_url(admin, admin_port_.load(std::memory_order_relaxed));
           },
       .say = say_,
       .subscribers = {fleet_follower_.get(), region_follower_.get(), &lost_regions_, &map_sight_,
                       news_follower_.get(), drained_regions_.get()},
       .credentials = credentials_,
       .on_credentials =
           [this, here = std::weak_ptr<bool>(here_)] {
             main_loop_.post([this, here] {
               if (!here.expired()) renew_links();
             });
           },
       .requests = &live_,
       .count_sites = [this] { return site_totals(site_series_); }});
  if (!control) return Failure(control.error());
  control_ = *std::move(control);
  // An edge that starts for the first time has no document yet; one that takes over was not away.
  if (config.health && !takes_over) lost_regions_.doubt();
  return {};
}

// On the control plane's thread.
void Server::add_sight(wire::Report& report) {
  const std::optional<std::vector<probe::Observer::Seen>> seen = observer_->seen();
  if (!seen) return;
  const OriginCounts counts = origin_counts(sheets_);
  report.sight.emplace();
  report.sight->regions = probe::observations(*seen);
  report.sight->reaches_origin =
      origin_sight_.take(system_clock().mono_ms(), counts.answers, counts.failures);
}

// The numbers are long, and few reports need them: for each node one of ten, more or less.
void Server::add_areas(wire::Report& report) {
  constexpr std::int64_t kPause = 10;
  if (!map_sight_.has_map()) return;
  const std::int64_t now_ms = system_clock().mono_ms();
  if (now_ms - told_areas_ms_ >= kPause * report_interval_ms_) told_areas_ms_ = now_ms;
  if (now_ms - told_areas_ms_ < report_interval_ms_) report.areas = areas_of(traffic_);
}

// Tells the workers where clients belong, if a site sends them there.
void Server::use_regions() {
  const bool is_asked =
      std::any_of(config().sites.begin(), config().sites.end(), config::redirects_to_regions);
  std::shared_ptr<const SteeredRegions> regions = is_asked ? map_sight_.regions() : nullptr;
  if (regions == regions_) return;
  regions_ = std::move(regions);
  for (Thread& thread : threads_)
    thread.loop->post([worker = thread.worker.get(), now = regions_] { worker->use_regions(now); });
}

// For a configuration that differs from the one in force at most in what its sites require.
Result<void> Server::replace_sites(const config::EdgeConfig& config) {
  auto table = SiteTable::make(config, table_.get(), table_parts());
  if (!table) return Failure(table.error());
  table_ = *std::move(table);
  site_metrics_.use(table_);
  for (Thread& thread : threads_)
    thread.loop->post([worker = thread.worker.get(), table = table_] { worker->use_sites(table); });
  tell_neighbours();
  use_limits();
  return {};
}

// Other edges are shown another certificate: what is kept of connections by the one before is given up, long
// before that one ends. Requests that are under way finish on them.
void Server::renew_links() {
  if (draining_) return;
  if (const auto replaced = replace_sites(config()); !replaced)
    say_("cannot renew the connections to other edges: " + replaced.error().context);
}

// Purges name by today's rules what was stored by other ones.
void Server::name_sites(const SiteTable& table) {
  purges_->forget_sites(site_names_->take(table, purges_->newest_purge()));
  save_site_names();
}

// The process before this one may serve on by the old names.
void Server::save_site_names() {
  if (!is_committed_) return;
  if (const auto saved = site_names_->save(); !saved)
    say_("cannot save the cache-key rules of the sites: " + saved.error().context);
}

// The other edges of this region, for when the link is cut.
void Server::tell_neighbours() {
  if (!control_) return;
  std::vector<Neighbour> neighbours;
  const PeerTable* const peers = table_->peers().get();
  std::string hop;
  SocketAddress self;
  std::shared_ptr<TlsClientContext> tls;
  if (peers != nullptr) {
    for (const OtherEdge& edge : peers->edges()) {
      if (edge.region != peers->region() || edge.until_ms != 0) continue;
      neighbours.push_back({edge.group->options().tls_server_name, edge.address});
      tls = edge.group->tls();
    }
    for (const config::PeerConfig& member : peers->config().members) {
      if (member.name == peers->self()) self = member.address;
    }
    hop = wire::serialize(wire::HopAsk{.edge = peers->self(), .region = peers->region()}).value_or("");
  }
  control_->use_neighbours(std::move(neighbours), self, std::move(hop), std::move(tls));
}

// One worker does it for the whole edge. Where this region drains too, nobody is to be expected.
void Server::prefetch() {
  if (draining_) return;
  std::set<DrainedPlace> places;
  const std::string& here = config().region;
  if (!draining_regions_.contains(here)) {
    for (const std::string& region : draining_regions_) places.insert(DrainedPlace{region});
    const std::shared_ptr<const PeerTable>& peers = table_->peers();
    for (const std::string& edge :
         peers ? peers->leaving(main_loop_.clock().wall_ms()) : std::vector<std::string>())
      places.insert(DrainedPlace{here, edge});
  }
  threads_.front().loop->post([this, worker = threads_.front().worker.get(), places = std::move(places)] {
    worker->prefetch_from(places, say_);
  });
}

std::set<std::uint32_t> Server::secret_sites() const {
  std::set<std::uint32_t> secret;
  for (std::size_t i = 0; i < table_->size(); ++i) {
    if (!config::may_leave_regions(table_->at(i).config)) secret.insert(table_->at(i).id);
  }
  return secret;
}

// On the main thread: the version that the control plane wants here, unless it is in force.
void Server::take_fleet() {
  if (wanted_ == nullptr || !wanted_->has_document() || draining_) return;
  const std::uint64_t version = wanted_->document.version;
  const std::string name = "version " + std::to_string(version) + " of the fleet's configuration ";
  std::string answer;
  bool has_reloaded = false;
  const Result<void> applied = fleet_.apply(wanted_, [&]() -> Result<void> {
    has_reloaded = true;
    Result<std::string> reloaded = reload_now();
    if (!reloaded) return Failure(reloaded.error());
    answer = *std::move(reloaded);
    return {};
  });
  say_(applied ? name + "is in force: " + answer : name + "is refused:\n" + applied.error().context);
  if (!has_reloaded) sheet_->add(stats::kReloads, stats::ReloadResult::kFailed);
  if (!applied) close_refused_paths(name);
  prefetch();
  control_->report_soon();
}

// This is no reload, because the edge's own file may be what stands in the way.
void Server::close_refused_paths(const std::string& name) {
  config::EdgeConfig closed = config();
  if (!fleet_.add_refused_requirements(closed)) return;
  keys_.book().accept_bad_files(true);
  const Result<void> replaced = replace_sites(closed);
  if (!replaced)
    return say_(name + "protects paths, but this edge cannot enforce that: " + replaced.error().context);
  keys_.use(config());
  say_(name + "protects further paths; its `require` holds here although the version is refused");
}

// An edge that waits for its first sites has nothing for clients yet.
Result<void> Server::announce() {
  if (fleet_.is_waiting()) return {};
  return announcer_.announce(config().announce,
                             wishes_of(config(), news_follower_ ? news_follower_->news() : FleetNews()));
}

// Without `control` neither process hears of what the other one purges. Where nobody may purge that is no
// reason to ask origins about everything.
void Server::set_successor_may_serve(bool on) {
  if (control_) return;
  bool may_purge = false;
  for (std::size_t i = 0; i < table_->size(); ++i) may_purge = may_purge || table_->at(i).config.purge;
  local_purges_->share(on && may_purge);
}

void Server::hand_over() {
  is_replaced_ = true;
  announcer_.let_go();
  managed_.let_go();
  if (control_) {
    control_->let_go();
  } else {
    local_purges_->share(true);
  }
}

}  // namespace meridian::edge

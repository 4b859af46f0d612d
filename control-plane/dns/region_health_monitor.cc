#include "control-plane/dns/region_health_monitor.h"

#include <algorithm>
#include <set>
#include <utility>

#include "config/fleet/origin_addresses.h"
#include "control-plane/dns/control_heartbeat.h"
#include "control-plane/dns/saved_state.h"
#include "control-plane/dns/soa_serial.h"
#include "control-plane/observer/health_probe_settings.h"
#include "control-plane/observer/node_observer_reports.h"
#include "lib/health/fault_reasons.h"
#include "lib/health/service_rank.h"
#include "lib/verdicts/report_index.h"
#include "lib/wire/fault_summary.h"
#include "lib/wire/report.h"

namespace meridian::name_server {
namespace {

constexpr const char* kOutdatedZoneCause =
    "a neighbour has a newer configuration, so the name server answers unknown names with SERVFAIL, and its "
    "sites too while one has no healthy address";

std::string state_folder(const config::DnsConfig& config) {
  if (config.observe && !config.observe->data_folder.empty()) return config.observe->data_folder;
  return config.control ? config.control->data_folder : std::string();
}

// Returns the default health observer settings. The name stands in for the region, which the observer
// infers; see make_node_report(). The number keeps machines of the same name apart.
config::DnsObserveConfig default_observe_config(const std::string& name, Random& random) {
  constexpr std::size_t kMaxHostBytes = 40;
  config::DnsObserveConfig config;
  const std::string host = (name.empty() ? config::observer_name(config) : name).substr(0, kMaxHostBytes);
  config.name =
      "ns-" + (wire::is_edge_name(host) ? host + "-" : "") + std::to_string(random.next_u64() % 100'000'000);
  config.region = config.name;
  return config;
}

// Returns one probe target per region, made from the region's service addresses. Without a control plane the
// individual edges are unknown.
std::vector<probe::ObservedEdge> region_probe_targets(const config::FleetConfig& fleet,
                                                      const config::DnsObserveConfig& config) {
  std::vector<probe::ObservedEdge> targets;
  for (const config::FleetRegionConfig& region : fleet.regions) {
    probe::ObservedEdge& target = targets.emplace_back(probe::ObservedEdge{region.name, region.name, {}});
    for (SocketAddress address : region.addresses) {
      address.set_port(static_cast<std::uint16_t>(config.port));
      target.addresses.push_back((config.tls ? "https://" : "http://") + address.to_string());
    }
  }
  return targets;
}

// Adds the regions that edges find dead and nobody reaches from outside. Without such edges, any sign of life
// removes a region, because a firewall may hide it from this node.
void update_unreached_regions(std::span<const verdicts::ObserverReport> reports,
                              std::set<std::string>& regions) {
  const verdicts::ReportIndex index(reports);
  for (const auto& [region, results] : index.observations_by_region()) {
    bool is_accused = false, is_reached = false;
    bool is_alive = std::ranges::any_of(index.observers_in(region), &verdicts::ObserverReport::is_edge);
    for (const verdicts::ProbeResultWithObserver& each : results) {
      if (each.observation->state == wire::RegionHealthState::kDead)
        is_accused = is_accused || each.report->is_edge;
      else
        (each.is_inside() ? is_alive : is_reached) = true;
    }
    if (is_accused && !is_reached)
      regions.emplace(region);
    else if (is_reached || is_alive)
      regions.erase(std::string(region));
  }
}

// A serial is the time at which a server loaded its zone, so a restored zone can have the later one.
bool hears_newer_zone(const probe::GossipingHealthObserver& observer, bool is_leader_reachable) {
  const std::optional<probe::ZoneVersion>& own = observer.zone_version();
  if (!own || observer.gossip() == nullptr) return false;
  return std::ranges::any_of(observer.gossip()->zone_versions(),
                             [own = *own, is_leader_reachable](const probe::ZoneVersion& each) {
                               if (each.checksum == own.checksum) return false;
                               return (each.is_held && !own.is_held) ||
                                      (!is_leader_reachable && is_later_serial(each.serial, own.serial));
                             });
}

std::vector<wire::DrainState> neighbour_drains(const probe::GossipingHealthObserver& observer) {
  std::vector<wire::DrainState> states;
  if (observer.gossip() == nullptr) return states;
  for (probe::ZoneVersion& each : observer.gossip()->zone_versions()) {
    if (each.drains) states.push_back(*std::move(each.drains));
  }
  return states;
}

}  // namespace

Result<std::unique_ptr<RegionHealthMonitor>> RegionHealthMonitor::create(const config::DnsConfig& config,
                                                                         Dependencies deps) {
  std::unique_ptr<RegionHealthMonitor> votes(new RegionHealthMonitor(config, std::move(deps)));
  RegionHealthMonitor* const self = votes.get();
  const std::string& own_secret = self->config_.secret_file;
  auto observer = control::create_node_observer("meridian-dns", self->config_,
                                                own_secret.empty() ? config.cookie_secret_file : own_secret,

                                                {.loop = self->deps_.loop,
                                                 .on_update = [self] { self->count_health_votes(); },
                                                 .logger = self->deps_.logger,
                                                 .platform = self->deps_.platform,
                                                 .on_own_view_changed = self->deps_.on_heartbeat_needed});
  if (!observer) return Failure(observer.error());
  self->observer_ = *std::move(observer);
  if (Result<void> read = self->load_saved_state(); !read) return Failure(read.error());
  if (!config.observe) {
    auto discovery = NeighbourDiscovery::create(self->deps_.loop, config, self->deps_.control_nodes,
                                                *self->observer_, self->deps_.logger);
    if (!discovery) return Failure(discovery.error());
    self->discovery_ = *std::move(discovery);
  }
  for (const config::DnsListenConfig& listen : config.listen) self->add_own_address(listen.address);
  return votes;
}

Result<void> RegionHealthMonitor::load_saved_state() {
  if (folder_.empty()) return {};
  const Result<std::vector<wire::RegionHealthVerdict>> kept = read_local_verdicts(folder_);
  if (!kept) return Failure(kept.error());
  own_.import_verdicts(*kept, deps_.loop.clock().mono_ms());
  Result<std::set<std::string>> unproven = read_unproven_addresses(folder_);
  if (!unproven) return Failure(unproven.error());
  saved_unproven_ = *std::move(unproven);
  unproven_ = verdicts::UnprovenAddresses(saved_unproven_);
  if (!has_control_) return {};
  Result<std::set<std::string>> reached = load_ever_reachable_regions(folder_);
  if (!reached) return Failure(reached.error());
  expected_ = *std::move(reached);
  return {};
}

RegionHealthMonitor::RegionHealthMonitor(const config::DnsConfig& config, Dependencies deps)
    : config_(config.observe ? *config.observe : default_observe_config(deps.name, deps.loop.random())),
      has_control_(config.control.has_value()),
      folder_(state_folder(config)),
      reach_(config::origin_address_rules(config.listen.front().address, config_.allow_origins)),
      deps_(std::move(deps)),
      timer_(deps_.loop, [this] { count_health_votes(); }) {}

void RegionHealthMonitor::set_fleet_config(const config::FleetConfig& fleet) {
  std::optional<control::HealthProbeSettings> probe_settings = control::extract_health_probe_settings(fleet);
  regions_.clear();
  addresses_.clear();
  probed_addresses_.clear();
  set_zone_outdated(false);
  timer_.cancel();
  if (discovery_ != nullptr) discovery_->set_fleet_config(fleet);
  if (!probe_settings) {
    startup_ = {};
    unproven_ = {};
    if (discovery_ == nullptr)
      deps_.logger.warning(
          "the fleet's document has no `health`, so `observe` has no effect; add `health: {}` to the "
          "document");
    return observer_->configure(std::nullopt);
  }
  std::set<verdicts::UnprovenAddresses::RegionAndAddress> listed;
  for (const config::FleetRegionConfig& region : fleet.regions) {
    regions_.push_back(region.name);
    for (const SocketAddress& address : region.addresses)
      listed.emplace(region.name, addresses_[region.name].emplace_back(address.ip()));
    if (!region.addresses.empty() && (region.stand_in.empty() || !has_control_))
      probed_addresses_[region.name] = addresses_[region.name];
  }
  const health::HealthCheckRules& rules = probe_settings->rules;
  // The zone must learn that an address is new before it gets the address.
  if (unproven_.set_listed(std::move(listed), rules.interval_ms, rules.fall * rules.timeout_ms,
                           deps_.loop.clock().mono_ms()))
    publish_verdicts();
  if (!has_control_) {
    expected_.clear();
    for (const config::FleetRegionConfig& region : fleet.regions) {
      if (!region.addresses.empty()) expected_.insert(region.name);
    }
    probe_settings->region_addresses.clear();
    observer_->set_edges(region_probe_targets(fleet, config_));
  }
  control::configure_health_observer(probe_settings, reach_, *observer_);
  own_.set_probe_interval(rules.interval_ms);
  if (!has_started_) startup_ = health::StartupHealthCheck(expected_, rules, deps_.loop.clock().mono_ms());
  timer_.arm(kTickMs);
}

std::optional<wire::NameServerHealthReport> RegionHealthMonitor::health_report() {
  if (regions_.empty()) return std::nullopt;
  constexpr std::size_t kMaxRelayed = 4;
  std::optional<wire::NameServerHealthReport> report;
  for (auto& [member, view, age_ms] : observer_->collect_health_reports()) {
    view.next_report_within_ms = ControlHeartbeat::kIntervalMs;
    if (!report)
      report = {member.name, member.region, std::move(view)};
    else if (age_ms <= ControlHeartbeat::kIntervalMs && report->neighbours.size() < kMaxRelayed)
      report->neighbours.push_back({member.name, member.region, std::move(view)});
  }
  return report;
}

void RegionHealthMonitor::wait_for_first_probes() {
  has_started_ = true;
  if (startup_.may_answer_queries()) return;
  Timer limit(deps_.loop, [this] { deps_.loop.stop(); });
  limit.arm(health::StartupHealthCheck::kMaxWaitMs + kTickMs);
  is_waiting_ = true;
  deps_.loop.run();
  is_waiting_ = false;
}

void RegionHealthMonitor::set_leader_verdicts(std::vector<wire::RegionHealthVerdict> verdicts) {
  leader_.set_received(std::move(verdicts));
  accept_leader_verdicts();
  publish_verdicts();
  if (leader_.is_withholding() && deps_.on_heartbeat_needed) deps_.on_heartbeat_needed();
}

void RegionHealthMonitor::set_relayed_reports(std::size_t node,
                                              std::optional<std::vector<wire::RelayedReport>> reports) {
  if (reports && reports->empty())
    relays_.erase(node);
  else
    relays_[node] = {std::move(reports), deps_.loop.clock().mono_ms()};
  if (leader_.is_withholding()) count_health_votes();
}

std::vector<verdicts::ObserverReport> RegionHealthMonitor::collect_reports() {
  std::vector<verdicts::ObserverReport> reports = control::collect_node_observer_reports(*observer_);
  for (const auto& [node, relay] : relays_) {
    if (relay.reports)
      verdicts::append_relayed_reports(*relay.reports, deps_.loop.clock().mono_ms() - relay.received_ms,
                                       reports);
  }
  verdicts::merge_reports_by_observer(reports);
  verdicts::restrict_to_listed_addresses(probed_addresses_, reports);
  return reports;
}

// Imports only the verdicts that have changed. Every new event stream repeats all verdicts, and the old ones
// must not override this node's newer findings.
void RegionHealthMonitor::accept_leader_verdicts() {
  const auto is_disputed = [this](const auto& each) {
    return !should_defer_to_leader() && own_.disputes(each);
  };
  own_.import_verdicts(leader_.update(is_disputed), deps_.loop.clock().mono_ms());
}

void RegionHealthMonitor::count_health_votes() {
  if (regions_.empty()) return;
  timer_.arm(kTickMs);
  const std::int64_t now_ms = deps_.loop.clock().mono_ms();
  const bool is_leader_reachable = deps_.is_leader_reachable();
  if (has_control_) persist_ever_reachable_regions();
  set_zone_outdated(has_control_ && hears_newer_zone(*observer_, is_leader_reachable));
  // Without `control`, no leader would extend a local drain either.
  deps_.on_neighbour_drains(has_control_ && !is_leader_reachable ? std::optional(neighbour_drains(*observer_))
                                                                 : std::nullopt);
  observer_->set_expected_regions(expected_, unreached_by_all_);
  const std::vector<verdicts::ObserverReport> observer_reports = collect_reports();
  update_unreached_regions(observer_reports, unreached_by_all_);
  own_.count_votes(observer_reports, regions_, now_ms);
  observer_->withhold_from_neighbours(own_.refuted_regions());
  accept_leader_verdicts();
  // A current leader may have just started too, so only the reports that it relays count.
  if (is_leader_reachable && does_leader_know_more()) {
    own_.apply_leader_verdicts(leader_.accepted());
    startup_ = {};
  }
  if (!is_leader_reachable || count_living_regions(verdicts_from_votes()) == 0) own_.confirm_recoveries();
  const std::vector<wire::RegionHealthVerdict> verdicts = verdicts_from_votes();
  fallback_.update(verdicts, count_living_regions(verdicts) == 0, now_ms);
  unproven_.apply_reports(observer_reports, now_ms);
  persist_unproven_addresses();
  std::vector<wire::HealthObservation> observations;
  for (const verdicts::ObserverReport& observer_report : observer_reports)
    observations.insert(observations.end(), observer_report.observations.begin(),
                        observer_report.observations.end());
  const auto& connectivity = observer_reports.front().connectivity;
  const bool do_all_edges_lack_origins =
      std::ranges::any_of(observer_reports, &verdicts::ObserverReport::is_edge) &&
      std::ranges::all_of(observer_reports,
                          [](const auto& each) { return !each.is_edge || each.has_lost_fetches; });
  is_isolated_ = do_all_edges_lack_origins ||
                 (std::ranges::count(observer_reports, false, &verdicts::ObserverReport::is_edge) == 1 &&
                  connectivity && std::ranges::max(*connectivity) == wire::Connectivity::kIsolated);
  startup_.apply_health_results(observations, verdicts, now_ms);
  publish_verdicts();
  if (startup_.may_answer_queries() && std::exchange(is_waiting_, false)) deps_.loop.stop();
}

void RegionHealthMonitor::set_zone_outdated(bool is_outdated) {
  if (std::exchange(is_zone_outdated_, is_outdated) == is_outdated) return;
  if (is_outdated) deps_.logger.warning(kOutdatedZoneCause);
  deps_.on_outdated_changed();
}

std::vector<std::string> RegionHealthMonitor::impairments() const {
  std::vector<std::string> causes;
  if (is_zone_outdated_) causes.emplace_back(kOutdatedZoneCause);
  const std::vector<std::string> unreached = unproven_.unreached(verdicts_from_votes());
  if (unreached.empty()) return causes;
  const std::string more =
      unreached.size() > 1 ? " and " + std::to_string(unreached.size() - 1) + " more" : "";
  causes.push_back("no probe has ever passed at the regions' address " + unreached.front() + more +
                   ", which therefore gets no clients while others serve; check the edges' --address, routes "
                   "and firewalls");
  return causes;
}

void RegionHealthMonitor::add_own_address(const SocketAddress& address) {
  observer_->add_own_address(address);
  if (discovery_ != nullptr) discovery_->add_own_address(address);
}

void RegionHealthMonitor::persist_unproven_addresses() {
  if (folder_.empty() || std::exchange(saved_unproven_, unproven_.addresses()) == unproven_.addresses())
    return;
  writes_.save("the new addresses", [this] { return save_unproven_addresses(folder_, saved_unproven_); });
}

void RegionHealthMonitor::persist_ever_reachable_regions() {
  std::set<std::string> reached = observer_->reached_regions();
  for (const std::string& region : regions_) {
    if (expected_.contains(region)) reached.insert(region);
  }
  if (reached == expected_) return;
  expected_ = std::move(reached);
  writes_.save("the reachable regions", [this] { return save_ever_reachable_regions(folder_, expected_); });
}

std::size_t RegionHealthMonitor::count_living_regions(
    const std::vector<wire::RegionHealthVerdict>& verdicts) const {
  return static_cast<std::size_t>(std::ranges::count_if(regions_, [&](const std::string& region) {
    const auto found = std::ranges::find(verdicts, region, &wire::RegionHealthVerdict::region);
    return found == verdicts.end() || found->state != wire::RegionHealthState::kDead;
  }));
}

// Returns true if control nodes answer, but relay no reports, as those of an older release do.
bool RegionHealthMonitor::does_leader_know_more() const {
  constexpr std::int64_t kRecentMs = 5000;
  bool has_response = false;
  for (const auto& [node, relay] : relays_) {
    if (deps_.loop.clock().mono_ms() - relay.received_ms >= kRecentMs) continue;
    if (relay.reports) return false;
    has_response = true;
  }
  return has_response;
}

// Edges probe only other regions, so the leader needs two living ones. An `observe` block never defers.
bool RegionHealthMonitor::should_defer_to_leader() const {
  return count_living_regions(leader_.accepted()) > 1 && discovery_ != nullptr &&
         deps_.is_leader_reachable() && does_leader_know_more();
}

std::vector<wire::RegionHealthVerdict> RegionHealthMonitor::verdicts_from_votes() const {
  if (should_defer_to_leader()) return leader_.accepted();
  return own_.merge_with_leader_verdicts(leader_.accepted(), deps_.is_leader_reachable());
}

health::ServiceRank RegionHealthMonitor::best_rank(const wire::RegionHealthVerdict& verdict) const {
  std::span<const std::string> listed;
  if (const auto found = addresses_.find(verdict.region); found != addresses_.end()) listed = found->second;
  return health::best_rank(verdict, listed, {});
}

std::vector<wire::RegionHealthVerdict> RegionHealthMonitor::effective_health_verdicts() const {
  std::vector<wire::RegionHealthVerdict> verdicts = verdicts_from_votes();
  const auto fails = [&](const std::string& region) {
    const auto found = std::ranges::find(verdicts, region, &wire::RegionHealthVerdict::region);
    return found != verdicts.end() && best_rank(*found) >= health::ServiceRank::kFailing;
  };
  // Only the leader knows which regions have never served.
  for (wire::RegionHealthVerdict& verdict : verdicts) {
    const auto logged =
        std::ranges::find(leader_.accepted(), verdict.region, &wire::RegionHealthVerdict::region);
    verdict.is_new = logged != leader_.accepted().end() && logged->is_new;
  }
  fallback_.apply(expected_, verdicts,
                  count_living_regions(verdicts) > 0 && std::ranges::all_of(regions_, fails));
  unproven_.add_faults(verdicts);
  if (is_isolated_) return verdicts;
  for (const std::string& region : startup_.excluded_regions()) {
    std::erase_if(verdicts, [&](const wire::RegionHealthVerdict& each) { return each.region == region; });
    verdicts.push_back({region, wire::RegionHealthState::kDead, {}, 0, {}});
  }
  return verdicts;
}

std::vector<std::string> RegionHealthMonitor::regions_treated_as_dead() const {
  std::vector<std::string> regions;
  for (const wire::RegionHealthVerdict& each : effective_health_verdicts()) {
    if (best_rank(each) >= health::ServiceRank::kImpaired) regions.push_back(each.region);
  }
  return regions;
}

std::vector<std::string> RegionHealthMonitor::failed_regions() const {
  const std::vector<std::string> without_address = regions_treated_as_dead();
  std::vector<std::string> regions;
  for (const wire::RegionHealthVerdict& each : effective_health_verdicts()) {
    if (!health::is_planned(each) &&
        (each.state != wire::RegionHealthState::kUp || std::ranges::contains(without_address, each.region)))
      regions.push_back(each.region);
  }
  return regions;
}

// Publishes the effective verdicts if they changed, and logs and saves changes of this node's own verdicts.
void RegionHealthMonitor::publish_verdicts() {
  std::vector<wire::RegionHealthVerdict> verdicts = this->effective_health_verdicts();
  if (verdicts != published_verdicts_) {
    published_verdicts_ = std::move(verdicts);
    deps_.changed(published_verdicts_);
  }
  std::vector<wire::RegionHealthVerdict> own = own_.local_verdicts();
  if (own == saved_verdicts_) return;
  for (const wire::RegionHealthVerdict& verdict : own) {
    if (std::find(saved_verdicts_.begin(), saved_verdicts_.end(), verdict) != saved_verdicts_.end()) continue;
    std::string why;
    for (const wire::RegionHealthVote& vote : verdict.votes) {
      if (!vote.why.empty()) why.append(why.empty() ? ": " : "; ").append(vote.why);
    }
    deps_.logger.log(verdict.state == wire::RegionHealthState::kDead ? LogLevel::kWarning : LogLevel::kInfo,
                     "observers find region " + verdict.region + " " +
                         (verdict.state == wire::RegionHealthState::kDead ? "dead" + why : "alive") +
                         (verdict.faults.empty() ? "" : ", but " + wire::describe(verdict.faults)));
  }
  saved_verdicts_ = std::move(own);
  if (folder_.empty()) return;
  writes_.save("the dead regions", [this] { return save_local_verdicts(folder_, saved_verdicts_); });
}

void RegionHealthMonitor::report_metrics(stats::MetricSink& scrape) const {
  using stats::SourcedMetric;
  for (const std::string& region : regions_) {
    const auto verdict =
        std::find_if(published_verdicts_.begin(), published_verdicts_.end(),
                     [&](const wire::RegionHealthVerdict& each) { return each.region == region; });
    const bool is_dead =
        verdict != published_verdicts_.end() && verdict->state == wire::RegionHealthState::kDead;
    scrape.report_value(SourcedMetric::kDnsRegionDead, is_dead ? 1 : 0, {region});
    for (const auto& [kind, count] : wire::count_faults_by_kind(
             verdict != published_verdicts_.end() ? verdict->faults : std::vector<wire::AddressFault>()))
      scrape.report_value(SourcedMetric::kDnsAddressFaults, static_cast<double>(count), {region, kind});
  }
  if (observer_->gossip() == nullptr) return;
  for (const auto& [address, is_heard] : observer_->gossip()->liveness_by_address())
    scrape.report_value(SourcedMetric::kDnsNeighbours, is_heard ? 1 : 0, {address});
}

}  // namespace meridian::name_server

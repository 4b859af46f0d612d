#include "control-plane/dns/program.h"

#include <algorithm>
#include <chrono>
#include <iterator>
#include <set>
#include <utility>

#include "config/derived/geo_sources.h"
#include "control-plane/dns/admin_page.h"
#include "control-plane/dns/saved_state.h"
#include "lib/base/aead.h"
#include "lib/base/logger.h"
#include "lib/base/private_file.h"
#include "lib/base/systemd.h"
#include "lib/base/text_encoding.h"
#include "lib/base/version.h"
#include "lib/net/loop/systemd_watchdog.h"
#include "lib/net/socket/lost_address_monitor.h"

namespace meridian::name_server {
namespace {

// Returns nullptr if there is no value. The owner name is encoded as a pointer to the question, so the
// records fit any query.
std::shared_ptr<const dns::EncodedRecordSections> encode_challenge_records(
    const std::set<std::string>& values) {
  constexpr std::uint32_t kChallengeTtl_s = 1;
  if (values.empty()) return nullptr;
  const dns::DomainName owner = dns::DomainName::parse("_acme-challenge").value();
  dns::AnswerBuilder builder(owner);
  for (const std::string& value : values) {
    constexpr std::size_t kValueBytes = 43;  // SHA-256 in base64url
    if (value.size() != kValueBytes) continue;
    builder.add_answer({owner, dns::Type::kTxt, kChallengeTtl_s, static_cast<char>(kValueBytes) + value});
  }
  return std::make_shared<const dns::EncodedRecordSections>(builder.finish());
}

dns::ServerCookies own_cookies() {
  dns::SipKey secret;
  fill_random(secret.data(), secret.size());
  return dns::ServerCookies({secret});
}

}  // namespace

Result<std::unique_ptr<DnsServerProgram>> DnsServerProgram::create(const config::DnsConfig& config,
                                                                   const std::optional<DnsJoinPlan>& join) {
  std::unique_ptr<DnsServerProgram> program(new DnsServerProgram(config));
  Result<std::unique_ptr<EventLoop>> loop = EventLoop::create();
  if (!loop) return Failure(loop.error());
  if (join) program->name_ = join->name;
  program->loop_ = *std::move(loop);
  if (Result<void> opened = program->init_zone(); !opened) return Failure(opened.error());
  if (Result<void> opened = program->open_listeners(join && join->derives_address); !opened)
    return Failure(opened.error());
  if (Result<void> started = program->start_heartbeat(); !started) return Failure(started.error());
  return program;
}

DnsServerProgram::DnsServerProgram(const config::DnsConfig& config)
    : config_(config),
      folder_(data_folder_of(config)),
      registry_(stats::MetricsRegistry::create(stats::Program::kDns, build_version())),
      limit_(config.rate_limit),
      serial_(folder_) {}

DnsServerProgram::~DnsServerProgram() = default;

Result<void> DnsServerProgram::init_zone() {
  if (Result<void> read = load_cookie_secret(); !read) return read;
  if (!folder_.empty()) {
    Result<FormerNames::Aliases> saved = read_former_names(folder_);
    if (!saved) return Failure(saved.error());
    former_names_ = FormerNames(*std::move(saved));
  }
  writes_ = std::make_unique<RetriedWrites>(*loop_, process_logger());
  publish_zone();  // Publish the cookie secret now: queries need it before there is a zone.
  zones_ = std::make_unique<ZoneUpdater>(*loop_, [this](std::shared_ptr<const Zone> zone) {
    if (++zones_accepted_ == 1)
      process_logger().info("answering for the zone " + zone_config_->fleet.steering->zone);
    if (zone_ == nullptr || zone_->serial() != zone->serial())
      removed_names_.record_change(zone_ != nullptr ? *zone_ : *zone, *zone, kept_names_, loop_->now_ms());
    zone_ = std::move(zone);
    publish_zone();
  });
  zones_->set_data_folder(data_folder_of(config_));
  const auto leaderless_failures = [this] {
    const bool decides =
        health_monitor_ != nullptr && (stream_ == nullptr || !stream_->is_leader_reachable());
    return decides ? health_monitor_->failed_regions() : std::vector<std::string>();
  };
  local_drains_ = std::make_unique<LocalDrains>(LocalDrains::Dependencies{*loop_, data_folder_of(config_),
                                                                          leaderless_failures,
                                                                          [this](const wire::Drains& drains) {
                                                                            drains_.set_local(drains);
                                                                            share_zone_version();
                                                                          },
                                                                          process_logger()});
  places_ = std::make_unique<geo::DatabaseReloader>(
      *loop_,
      [this](std::shared_ptr<const geo::GeoLocator> locator) {
        zones_->set_input_and_rebuild(std::move(locator));
        geo_status_->update(zone_config_.get());
      },
      process_logger());
  geo_status_ = std::make_unique<GeoIpStatus>(*places_, config_.geo, process_logger());
  http3_monitor_ = std::make_unique<Http3Monitor>(
      *loop_, config_,
      [this](QuicProbeResults results) { zones_->set_quic_probe_results(std::move(results)); },
      process_logger());
  if (config_.control)
    control_nodes_ =
        std::make_shared<ControlNodeAddresses>(config_.control->servers, config_.control->data_folder);
  if (Result<void> opened = start_health_monitor(); !opened) return opened;
  if (config_.control) return connect_to_control_plane();
  Result<config::FleetZoneConfig> new_config = config::load_fleet_zone_config(config_.fleet_file);
  if (!new_config) return Failure(new_config.error());
  places_->load_at_startup(config::to_geo_database_sources(config_.geo, new_config->fleet.places));
  if (health_monitor_ != nullptr) zones_->set_input_and_rebuild(health_monitor_->effective_health_verdicts());
  set_fleet_config(*std::move(new_config));
  build_first_zone();
  return {};
}

void DnsServerProgram::build_first_zone() {
  zones_->prepare_first_zone();
  if (health_monitor_ != nullptr) health_monitor_->wait_for_first_probes();
  zones_->build_first_zone();
}

Result<void> DnsServerProgram::start_health_monitor() {
  if (!config_.observe && !(config_.control && config_.control->observes)) return {};
  release_addresses_ = std::make_unique<DeferredCall>(*loop_, [this] {
    if (addresses_.release_replaced(health_monitor_->effective_health_verdicts())) apply_addresses();
  });
  auto votes = RegionHealthMonitor::create(
      config_,
      {.loop = *loop_,
       .is_leader_reachable = [this] { return stream_ != nullptr && stream_->is_leader_reachable(); },
       .changed =
           [this](std::vector<wire::RegionHealthVerdict> in_force) {
             zones_->set_input_and_rebuild(std::move(in_force));
             if (addresses_.keeps_any()) release_addresses_->schedule();
           },
       .logger = process_logger(),
       .on_heartbeat_needed =
           [this] {
             if (heartbeat_ != nullptr) heartbeat_->send_soon();
           },
       .name = name_,
       .on_outdated_changed = [this] { publish_zone(); },
       .control_nodes = control_nodes_,
       .on_neighbour_drains = std::bind_front(&EffectiveDrains::set_neighbours, &drains_)});
  if (!votes) return Failure(votes.error());
  health_monitor_ = *std::move(votes);
  return {};
}

Result<void> DnsServerProgram::connect_to_control_plane() {
  Result<SavedControlPlaneState> saved = read_saved_state(config_.control->data_folder);
  if (!saved) return Failure(saved.error());
  places_->load_at_startup(config::to_geo_database_sources(config_.geo, {}));
  set_health_verdicts(std::move(saved->verdicts));
  if (health_monitor_ != nullptr) health_monitor_->set_edges(std::move(saved->edges));
  drains_.set_logged(std::move(saved->drains));
  if (const Result<void> applied = apply_steering_map(saved->map); !applied)
    process_logger().warning("cannot read the saved map, so the control plane's next one replaces it: " +
                             applied.error().context);
  if (!saved->fleet_config_text.empty())
    apply_control_plane_update(saved->fleet_config_text, "the saved document");
  auto stream = FleetEventStream::create(
      *loop_, *config_.control, control_nodes_,
      {.fleet_config =
           [this](const wire::FleetConfigVersion& new_config) { apply_control_plane_update(new_config); },
       .verdicts =
           [this](const std::vector<wire::RegionHealthVerdict>& verdicts) {
             apply_control_plane_update(verdicts);
           },
       .draining = [this](const wire::LoggedDrains& drains) { on_logged_drains(drains); },
       .map = [this](const std::shared_ptr<const std::string>& text) { on_steering_map(text); },
       .edges = [this](const std::vector<probe::ObservedEdge>& edges) { apply_control_plane_update(edges); },
       .own_steering = [this](bool is_held) { on_held_state(is_held); }},
      process_logger());
  if (!stream) return Failure(stream.error());
  stream_ = *std::move(stream);
  build_first_zone();
  return {};
}

bool DnsServerProgram::apply_control_plane_update(std::string_view text, const std::string& name) {
  Result<config::FleetZoneConfig> new_config = config::parse_fleet_zone_config(text, name);
  // A name server may start before the version with its zone has been rolled out.
  if (!new_config && zone_config_ == nullptr &&
      new_config.error().context.ends_with(config::kZoneIsMissing)) {
    process_logger().info(name + " has no `steering.zone`; waiting for a version that has one");
    return false;
  }
  if (!new_config) {
    log_rejected_config(new_config.error());
    return false;
  }
  set_fleet_config(*std::move(new_config));
  return true;
}

void DnsServerProgram::apply_control_plane_update(const wire::FleetConfigVersion& new_config) {
  if (!apply_control_plane_update(*new_config.text, "version " + std::to_string(new_config.version))) return;
  writes_->save("the document", [this, text = new_config.text] { return save_fleet_config(folder_, *text); });
}

void DnsServerProgram::apply_control_plane_update(const std::vector<wire::RegionHealthVerdict>& verdicts) {
  set_health_verdicts(verdicts);
  writes_->save("the health of regions",
                [this, verdicts] { return save_leader_verdicts(folder_, verdicts); });
}

void DnsServerProgram::apply_control_plane_update(const std::vector<probe::ObservedEdge>& edges) {
  if (health_monitor_ == nullptr) return;
  health_monitor_->set_edges(edges);
  writes_->save("the addresses to probe", [this, edges] { return save_observed_edges(folder_, edges); });
}

void DnsServerProgram::set_health_verdicts(std::vector<wire::RegionHealthVerdict> verdicts) {
  if (health_monitor_ == nullptr) return zones_->set_input_and_rebuild(std::move(verdicts));
  health_monitor_->set_leader_verdicts(std::move(verdicts));
}

void DnsServerProgram::on_logged_drains(const wire::LoggedDrains& drains) {
  drains_.set_logged(drains);
  share_zone_version();
  writes_->save("the drained regions", [this, drains] { return save_logged_drains(folder_, drains); });
}

void DnsServerProgram::share_zone_version() {
  if (health_monitor_ == nullptr || zone_config_ == nullptr) return;
  health_monitor_->set_zone_version(
      {zone_config_->serial, zone_config_->checksum, is_state_held_, drains_.own()});
}

void DnsServerProgram::on_steering_map(const std::shared_ptr<const std::string>& text) {
  const std::string_view map = text == nullptr ? std::string_view() : *text;
  if (const Result<void> applied = apply_steering_map(map); !applied)
    return process_logger().error(
        "cannot read the control plane's map, so the last one stays in use; update this node: " +
        applied.error().context);
  // `text` keeps the bytes of `map` alive.
  writes_->save("the map", [this, text, map] { return save_steering_map(folder_, map); });
}

Result<void> DnsServerProgram::apply_steering_map(std::string_view text) {
  std::shared_ptr<const steering::SteeringMap> leaders;
  if (!text.empty()) {
    Result<steering::SteeringMap> map = steering::parse_steering_map(text);
    if (!map) return Failure(map.error());
    leaders = std::make_shared<const steering::SteeringMap>(*std::move(map));
  }
  zones_->set_leader_steering_map(std::move(leaders));
  return {};
}

void DnsServerProgram::set_fleet_config(config::FleetZoneConfig new_config) {
  // Changing the GeoIP sources rebuilds the whole index, which takes seconds with a city database.
  const geo::DatabaseReloader::Sources sources =
      config::to_geo_database_sources(config_.geo, new_config.fleet.places);
  if (zone_config_ &&
      config::to_geo_database_sources(config_.geo, zone_config_->fleet.places).configured_networks ==
          sources.configured_networks)
    places_->reload_changed_files();
  else
    places_->update_sources(sources);
  local_drains_->set_fleet_config(new_config.fleet);
  for (const std::string& warning : new_config.warnings) process_logger().warning(warning);
  new_config.serial = advance_soa_serial(new_config.checksum);
  process_logger().info("loaded the zone with serial " + std::to_string(new_config.serial));
  keep_former_names(new_config);
  zone_config_ = std::make_shared<const config::FleetZoneConfig>(std::move(new_config));
  share_zone_version();
  if (health_monitor_ == nullptr) {
    zones_->set_input_and_rebuild(zone_config_);
  } else {
    addresses_.set_configured(zone_config_, health_monitor_->effective_health_verdicts());
    apply_addresses();
  }
  if (follower_ != nullptr) follower_->set_fleet_config(zone_config_->fleet);
  http3_monitor_->set_fleet_config(*zone_config_);
  geo_status_->update(zone_config_.get());
}

void DnsServerProgram::keep_former_names(config::FleetZoneConfig& new_config) {
  if (zone_config_ != nullptr && former_names_.record_change(zone_config_->fleet, new_config.fleet) &&
      !folder_.empty())
    writes_->save("the former names", [this] { return save_former_names(folder_, former_names_.aliases()); });
  kept_names_ = former_names_.extend(new_config);
}

void DnsServerProgram::apply_addresses() {
  if (addresses_.keeps_any())
    process_logger().warning("the former addresses stay in the answers until a configured one serves");
  health_monitor_->set_fleet_config(addresses_.in_use()->fleet);
  zones_->set_input_and_rebuild(addresses_.in_use());
}

std::uint32_t DnsServerProgram::advance_soa_serial(std::uint32_t checksum) {
  std::int64_t changed_ms = loop_->wall_ms();
  if (stream_ != nullptr) changed_ms = stream_->current_entry_time_ms().value_or(changed_ms);
  if (!config_.control) {
    // The SOA serial is derived from the time, so sleep until the next tick if the current one may already be
    // in use. This blocks for at most one SoaSerial::kTickMs, but queries are answered on other threads.
    const std::int64_t delay_ms = serial_.delay_until_unused_tick_ms(changed_ms);
    std::this_thread::sleep_for(std::chrono::milliseconds(delay_ms));
    changed_ms += delay_ms;
  }
  const std::uint32_t serial = serial_.advance_if_changed(checksum, changed_ms);
  writes_->save("the SOA serial", [this] { return serial_.save(); });
  return serial;
}

void DnsServerProgram::log_rejected_config(const Error& error) {
  ++zones_refused_;
  process_logger().error("cannot use the document, so the old zone stays in use:\n" + error.context);
}

Result<void> DnsServerProgram::load_cookie_secret() {
  if (config_.cookie_secret_file.empty()) {
    if (cookies_ == nullptr) cookies_ = std::make_shared<dns::ServerCookies>(own_cookies());
    return {};
  }
  const Result<std::optional<std::string>> text = read_private_file(config_.cookie_secret_file);
  if (!text) return Failure(text.error());
  Result<dns::ServerCookies> cookies = dns::ServerCookies::parse_secrets(normalize_text(text->value_or("")));
  if (!cookies)
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                config_.cookie_secret_file + ": " + cookies.error().context);
  cookies_ = std::make_shared<dns::ServerCookies>(*std::move(cookies));
  return {};
}

Result<void> DnsServerProgram::start_heartbeat() {
  if (!config_.control) return {};
  const auto make_report = [this] {
    wire::NameServerReport report;
    for (const SocketAddress& address : listeners_->addresses()) report.listen.push_back(address.ip());
    if (health_monitor_ != nullptr) {
      report.health = health_monitor_->health_report();
      report.dead_regions = health_monitor_->regions_treated_as_dead();
      report.impairments = health_monitor_->impairments();
    }
    auto [lost, kept] = removed_names_.collect_used(loop_->now_ms());
    report.removed_names = std::move(lost);
    report.former_names = std::move(kept);
    if (zone_ != nullptr)
      report.resolved_regions =
          zone_->answer_times().recent_regions(static_cast<std::uint32_t>(loop_->wall_ms() / 1000));
    report.drains = local_drains_->ages_ms();
    for (const auto& [region, drain] : drains_.own().local) {
      if (!drain.is_withheld) report.ordered_drains.push_back(region);
    }
    report.ramps = zones_->ramps();
    report.geo_gap = geo_status_->steering_gap();
    report.old_geo_files = geo_status_->old_files(loop_->wall_ms());
    return report;
  };
  auto heartbeat = ControlHeartbeat::create(
      *loop_, *config_.control, control_nodes_, make_report,
      [this](const std::set<std::string>& values) {
        challenges_ = encode_challenge_records(values);
        publish_zone();
      },
      [this](std::size_t node, auto reports) {
        if (health_monitor_ != nullptr) health_monitor_->set_relayed_reports(node, std::move(reports));
      });
  if (!heartbeat) return Failure(heartbeat.error());
  heartbeat_ = *std::move(heartbeat);
  node_discovery_ = std::make_unique<ControlNodeDiscovery>(*loop_, heartbeat_->clients(), process_logger());
  node_discovery_->start();
  heartbeat_->share_metrics(*registry_);
  heartbeat_->set_restore_callback([this](const std::string& region) { local_drains_->end_drain(region); });
  return {};
}

void DnsServerProgram::on_held_state(bool is_held) {
  zones_->set_own_steering(is_held);
  is_state_held_ = is_held;
  share_zone_version();
}

void DnsServerProgram::publish_zone() {
  previous_zone_ = published_.publish({zone_, cookies_, challenges_,
                                       health_monitor_ != nullptr && health_monitor_->is_zone_outdated(),
                                       removed_names_.counters()});
}

std::string DnsServerProgram::not_ready_reason() {
  return zone_ == nullptr ? "there is no zone yet" : geo_status_->not_ready_reason(zones_->is_idle());
}

Result<void> DnsServerProgram::open_listeners(bool follows_addresses) {
  Result<std::unique_ptr<EventLoop>> tcp_loop = EventLoop::create();
  if (!tcp_loop) return Failure(tcp_loop.error());
  listeners_ = std::make_unique<DnsListeners>(
      DnsListeners::Dependencies{config_, published_, limit_, *registry_}, *std::move(tcp_loop));
  for (const config::DnsListenConfig& listen : config_.listen) {
    if (Result<void> opened = listeners_->open(listen.address); !opened) return opened;
  }
  if (follows_addresses) {
    const auto on_opened = [this](const SocketAddress& address) {
      if (health_monitor_ != nullptr) health_monitor_->add_own_address(address);
    };
    follower_ = std::make_unique<AddressFollower>(*loop_, *listeners_, on_opened, process_logger());
    if (zone_config_ != nullptr) follower_->set_fleet_config(zone_config_->fleet);
  }
  source_ = registry_->add_scrape_callback([this](stats::MetricSink& scrape) { report_metrics(scrape); });
  if (!config_.admin.is_valid()) return {};
  Result<ListenSocket> socket = ListenSocket::open(config_.admin);
  if (!socket) return Failure(socket.error());
  admin_server_ = std::make_unique<http::PageServer>(
      *loop_, *std::move(socket), *registry_,
      [this](const http::RequestHead& head) { return handle_admin_request(head, not_ready_reason()); });
  return {};
}

void DnsServerProgram::run() {
  listeners_->start();
  const SystemdWatchdog heartbeat(*loop_, {&listeners_->tcp_loop()}, watchdog_interval_ms(),
                                  [this] { return listeners_->have_workers_progressed(); });
  const LostAddressMonitor lost_addresses(*loop_, process_logger());
  loop_->run();
  listeners_->stop();
}

void DnsServerProgram::reload() {
  if (const Result<void> read = load_cookie_secret(); !read)
    process_logger().error("cannot reload the secret for cookies, so the old one stays in use: " +
                           read.error().context);
  publish_zone();
  if (config_.control) return;
  if (Result<config::FleetZoneConfig> new_config = config::load_fleet_zone_config(config_.fleet_file))
    set_fleet_config(*std::move(new_config));
  else
    log_rejected_config(new_config.error());
}

void DnsServerProgram::report_metrics(stats::MetricSink& scrape) const {
  using stats::SourcedMetric;
  scrape.report_value(SourcedMetric::kDnsDropped, static_cast<double>(listeners_->dropped_queries()));
  scrape.report_value(SourcedMetric::kDnsZones, static_cast<double>(zones_accepted_), {"taken"});
  scrape.report_value(SourcedMetric::kDnsZones, static_cast<double>(zones_refused_), {"refused"});
  if (stream_ != nullptr) scrape.report_value(SourcedMetric::kDnsControlUp, stream_->is_connected() ? 1 : 0);
  if (health_monitor_ != nullptr) health_monitor_->report_metrics(scrape);
  geo_status_->report_metrics(scrape);
  if (zone_ == nullptr) return;
  scrape.report_value(SourcedMetric::kDnsSerial, zone_config_->checksum);
  scrape.report_value(SourcedMetric::kDnsSoaSerial, zone_->serial());
  std::size_t networks = 0, bytes = 0;
  std::set<const void*> counted;
  for (const GeoDnsAnswers& steered : zone_->steered_addresses()) {
    const ClientAreaIndex* const areas = steered.v4.clients->client_area_index();
    if (areas != nullptr && counted.insert(areas).second) bytes += areas->memory_bytes();
    const ClientPrefixTable* const merged = steered.v4.clients->merged_prefix_table();
    if (merged == nullptr || !counted.insert(merged).second) continue;
    networks += merged->network_count();
    bytes += merged->memory_bytes();
  }
  scrape.report_value(SourcedMetric::kDnsNetworks, static_cast<double>(networks));
  scrape.report_value(SourcedMetric::kDnsTableBytes, static_cast<double>(bytes));
}

}  // namespace meridian::name_server

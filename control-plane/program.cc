#include "control-plane/program.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "config/fleet/origin_addresses.h"
#include "control-plane/api/log/new_era.h"
#include "control-plane/cluster_key.h"
#include "control-plane/restore.h"
#include "control-plane/startup_check.h"
#include "control-plane/store/etcd_store.h"
#include "control-plane/store/log_restore.h"
#include "control-plane/store/moved_log.h"
#include "control-plane/store/sqlite_store.h"
#include "lib/base/logger.h"
#include "lib/base/state_folder.h"
#include "lib/base/systemd.h"
#include "lib/base/version.h"
#include "lib/net/loop/systemd_watchdog.h"
#include "lib/net/socket/lost_address_monitor.h"
#include "lib/probe/filtering_resolver.h"

namespace meridian::control {
namespace {

// Interval at which problems with the log are checked and reported on standard error.
constexpr std::int64_t kStoreCheckIntervalMs = 2000;

std::string machine_name() {
  std::array<char, 256> name{};
  if (gethostname(name.data(), name.size() - 1) != 0 || name[0] == '\0') return "control";
  return std::string(name.data()).substr(0, kMaxNameBytes);
}

std::string node_name(const config::ControlConfig& config) {
  return config.node.empty() ? machine_name() : config.node;
}

ClusterLog::Limits log_limits(const config::ControlConfig& config) {
  ClusterLog::Limits limits;
  limits.waiting = config.waiting;
  limits.waiting_bytes = config.waiting_bytes;
  limits.command_ms = config.command_timeout_ms;
  return limits;
}

EdgeEventStreams::Limits stream_limits(const config::ControlConfig& config) {
  EdgeEventStreams::Limits limits;
  limits.kept_events = config.stream_events;
  limits.kept_bytes = config.stream_bytes;
  limits.queue_bytes = config.stream_queue_bytes;
  limits.heartbeat_ms = config.heartbeat_ms;
  limits.snapshot_ms = config.write_timeout_ms;
  return limits;
}

ApiServer::Limits server_limits(const config::ControlConfig& config) {
  ApiServer::Limits limits;
  limits.http.body_bytes = config.body_bytes;
  limits.http.header_timeout_ms = config.header_timeout_ms;
  limits.http.body_timeout_ms = config.body_timeout_ms;
  limits.http.write_timeout_ms = config.write_timeout_ms;
  limits.http.idle_timeout_ms = config.idle_timeout_ms;
  limits.connections = config.connections;
  limits.connections_per_address = config.connections_per_address;
  limits.bodies = config.bodies_bytes;
  return limits;
}

ApiRateLimiter::Limits rate_limits(const config::ControlRatesConfig& config) {
  ApiRateLimiter::Limits limits;
  const auto limit = [](unsigned rate, unsigned burst) {
    return RateLimit{static_cast<double>(rate), static_cast<double>(burst)};
  };
  limits.requests = limit(config.requests, config.request_burst);
  limits.addresses = limit(config.address, config.address_burst);
  limits.targets = limit(config.targets, config.target_burst);
  limits.callers = config.callers;
  return limits;
}

}  // namespace

ControlNodeProcess::~ControlNodeProcess() = default;

Result<std::unique_ptr<ControlNodeProcess>> ControlNodeProcess::create(const config::ControlConfig& config) {
  std::unique_ptr<ControlNodeProcess> program(new ControlNodeProcess(config));
  program->registry_ = stats::MetricsRegistry::create(stats::Program::kControl, build_version());
  Result<std::unique_ptr<EventLoop>> loop = EventLoop::create();
  if (!loop) return Failure(loop.error());
  program->loop_ = *std::move(loop);
  program->resolver_ = Resolver::create(*program->loop_, {});
  if (const auto made = create_private_folder(config.data_folder); !made) return Failure(made.error());
  Result<PresharedSecrets> preshared = load_preshared_secrets(config);
  if (!preshared) return Failure(preshared.error());
  program->preshared_ = *std::move(preshared);
  if (const auto opened = program->open_log_store(); !opened) return Failure(opened.error());
  if (const auto opened = program->load_cluster_key(); !opened) return Failure(opened.error());
  program->create_components();
  if (!config.notify.empty()) {
    if (const auto started = program->monitor_->start_notifier(*program->resolver_, config.notify); !started)
      return Failure(started.error());
  }
  if (const auto opened = program->start_health_observer(); !opened) return Failure(opened.error());
  if (const auto opened = program->open_listener(); !opened) return Failure(opened.error());
  program->watch_ = std::make_unique<Timer>(
      *program->loop_, [self = program.get()] { self->warn_if_cluster_log_unhealthy(); });
  program->watch_->arm(kStoreCheckIntervalMs);
  program->log_->start();
  program->leadership_->start();
  return program;
}

Result<void> ControlNodeProcess::open_log_store() {
  if (config_.etcd) return open_etcd(*config_.etcd);
  const std::string path = sqlite_log_path(config_);
  Result<std::unique_ptr<SqliteLogFile>> file = SqliteLogFile::open(path);
  if (!file) return Failure(file.error());
  if (auto usable = refuse_moved_log(path, (*file)->head().value_or(LogHead())); !usable) return usable;
  if ((*file)->has_replaced_another_log()) begin_era_after_restore(**file);
  auto store = std::make_unique<SqliteStore>(*loop_, *std::move(file), path);
  copier_ = store.get();
  store_ = std::move(store);
  return {};
}

void ControlNodeProcess::begin_era_after_restore(SqliteLogFile& file) const {
  const Result<std::uint64_t> seq =
      start_log_generation_after_restore(file, node_name(config_), loop_->wall_ms());
  if (!seq) {
    process_logger().error(
        "this log was restored from a backup, and a new era cannot begin before the next start: " +
        seq.error().context);
  } else if (*seq > 0) {
    process_logger().warning("this log was restored from a backup; a new era begins with entry " +
                             std::to_string(*seq) + ", and the edges validate what they have stored. " +
                             std::string(kRestoreWarning));
  }
}

Result<void> ControlNodeProcess::open_etcd(const config::ControlEtcdConfig& etcd) {
  if (std::any_of(etcd.endpoints.begin(), etcd.endpoints.end(),
                  [](const std::string& endpoint) { return endpoint.starts_with("https://"); })) {
    auto made = TlsClientContext::create(etcd_tls_options(etcd));
    if (!made) return Failure(made.error());
    etcd_tls_ = *std::move(made);
  }
  EtcdOptions options;
  for (const std::string& endpoint : etcd.endpoints) {
    Result<http::ServerEndpoint> server = http::parse_server_url(endpoint, etcd_tls_);
    if (!server) return Failure(server.error());
    options.endpoints.push_back(*std::move(server));
  }
  options.prefix = etcd.prefix;
  options.attempt_ms = etcd.attempt_timeout_ms;
  options.budget_ms = etcd.timeout_ms;
  options.lease_ms = etcd.lease_ms;
  store_ = std::make_unique<EtcdStore>(*loop_, *resolver_, options);
  return {};
}

void ControlNodeProcess::create_components() {
  log_ = std::make_unique<ClusterLog>(*loop_, *store_, node_name(config_), log_limits(config_));
  thread_ = std::make_unique<BlockingThread>("compute", *loop_);
  purge_thread_ = std::make_unique<BlockingThread>("purges", *loop_);
  plan_thread_ = std::make_unique<BlockingThread>("plans", *loop_);
  map_thread_ = std::make_unique<BlockingThread>("steering", *loop_);
  const auto complain = [](const std::string& why) {
    process_logger().error("cannot compact the log, which keeps growing: " + why);
  };
  leadership_ = std::make_unique<LeaderElection>(
      *loop_, *store_, *log_, LeaderElection::RetentionWindow{config_.log_window, config_.log_bytes},
      LeaderElection::Options{thread_.get(), complain});
  bootstrap_ = std::make_unique<AdminTokenBootstrap>(
      *loop_, *log_, *leadership_,
      preshared_.admin_token ? config_.admin_token_file : config_.data_folder + "/admin.token",
      preshared_.admin_token);
  admin_recovery_ = std::make_unique<AdminRecovery>(*loop_, *log_, cluster_ca_.get(), config_);
  streams_ = std::make_unique<EdgeEventStreams>(*loop_, *log_, stream_limits(config_));
  rollout_ = std::make_unique<RolloutController>(*loop_, *log_, *leadership_, config_.edge_silence_ms,
                                                 [this] { return edge_statuses_for_rollout(); });
  rates_ = std::make_unique<ApiRateLimiter>(rate_limits(config_.rates));
  if (cluster_ca_ != nullptr) {
    ca_controller_ = std::make_unique<CaRotationController>(*loop_, *log_, *leadership_, *cluster_ca_,
                                                            config_.certificate_life_ms);
  }
  reports_ =
      std::make_unique<EdgeReports>(EdgeReports::Limits{config_.edge_silence_ms, config_.edge_late_ms});
  stats::ThreadCounters& counters = registry_->add_thread_counters();
  log_->set_append_latency_callback(
      [&counters](std::int64_t us) { counters.observe(stats::kControlAppendTime, us); });
  purge_times_ = std::make_unique<PurgeLatencyTracker>(*loop_, *log_, *reports_, counters);
  health_ =
      std::make_unique<HealthController>(*loop_, *log_, *leadership_, *reports_, config_.edge_silence_ms);
  load_ = std::make_unique<ClientLoadAggregator>(*loop_, *log_, *leadership_, *reports_);
  maps_ = std::make_unique<SteeringMapController>(*loop_, *log_, *leadership_, *load_, map_thread_.get());
  create_acme_components();
  create_join_components();
  settings_ = std::make_unique<FleetSettingsReader>(*log_, *thread_, [this](const FleetSettings& settings) {
    health_->set_rules(settings.health ? std::optional(settings.health->rules) : std::nullopt);
    if (settings.health) health_->set_listed_regions(settings.health->listed_regions);
    if (node_votes_ != nullptr) node_votes_->set_health_settings(settings.health);
    observers_->set_allowed_name_servers(settings.name_servers);
    problems_->name_servers().set_declared(settings.declared_name_servers, loop_->now_ms());
    problems_->set_origins(settings.origins);
    problems_->set_probed_fleet(settings.probed);
    maps_->set_fleet_inputs({settings.version, settings.steering, settings.health.has_value()});
    failback_->set_manual(settings.is_failback_manual);
    certificates_->set_acme_settings(settings.acme);
    joins_->set_settings(settings.admission);
    if (certificate_controller_ != nullptr) certificate_controller_->set_needs_name_server(settings.has_zone);
    if (acme_secrets_ != nullptr) acme_secrets_->set_settings(settings.acme);
  });
  drains_ = std::make_unique<DrainExpiryController>(*loop_, *log_, *leadership_);
  token_expiry_ = std::make_unique<TokenExpiryController>(*loop_, *log_, *leadership_);
  steering_ = std::make_unique<SteeringRoutes>(*log_, *maps_, thread_.get());
  regions_ = std::make_unique<RegionRoutes>(*loop_, *log_, *health_, *reports_, *maps_);
  targets_ = std::make_unique<PrometheusTargetRoutes>(*loop_, *log_, *reports_, config_.edge_silence_ms);
  const auto reach = config::origin_address_rules(config_.listen, config_.allow_origins);
  live_ = std::make_unique<LiveQueryRoutes>(*loop_, *log_, *reports_);
  edges_ = std::make_unique<EdgeRoutes>(
      *loop_, *log_, *streams_, *reports_, cluster_ca_.get(),
      EdgeRoutes::Options{config_.certificate_life_ms, config_.join_token_life_ms, reach, process_logger(),
                          thread_.get(), [this](const std::string& edge) {
                            return monitor_->extend_report_response(edge, live_->queries_for_edge(edge));
                          }});
  receipts_ = std::make_unique<PurgeReceiptRoutes>(*loop_, *log_, *reports_);
  console_ = std::make_unique<ConsoleRoutes>(*loop_, *log_, *sessions_, config_.nodes);
  site_history_ = std::make_unique<SiteTrafficHistory>(*loop_, *reports_);
  traffic_ = std::make_unique<TrafficRoutes>(*site_history_);
  problems_ = std::make_unique<ProblemMonitor>(*loop_, *log_, *reports_, *health_, *maps_, *gone_edges_,
                                               config_.edge_silence_ms);
  monitor_ = std::make_unique<FleetMonitor>(FleetMonitor::Dependencies{*loop_, *log_, *leadership_, *reports_,
                                                                       *gone_edges_, *problems_, *registry_},
                                            config_.data_folder);
  rollout_->set_site_comparison(
      std::bind_front(&TrafficWatcher::find_canary_regression, &monitor_->traffic()));
  observers_->set_monitor(*monitor_);
  observers_->set_health_controller(*health_);
  observers_->set_roster(problems_->name_servers());
  steering_->set_roster(problems_->name_servers());
  regions_->set_roster(problems_->name_servers());
  failback_ = std::make_unique<FailbackController>(FailbackController::Dependencies{
      *loop_, *log_, *leadership_, *maps_,
      [this] { return problems_->name_servers().common_drains(loop_->now_ms()); },
      std::bind_front(&NameServerRoster::has_local_drain, &problems_->name_servers()),
      std::bind_front(&NameServerRoster::record_restore, &problems_->name_servers()),
      std::bind_front(&NameServerRoster::has_ordered_drain, &problems_->name_servers())});
  overview_ = std::make_unique<OverviewRoutes>(*loop_, *log_, *reports_, *problems_, *health_, thread_.get());
  RouteHandlers::Dependencies parts{*loop_,
                                    *store_,
                                    *log_,
                                    *streams_,
                                    *registry_,
                                    *rates_,
                                    *rollout_,
                                    thread_.get(),
                                    purge_thread_.get(),
                                    LogRoutes::Limits{config_.past_states, config_.log_reads},
                                    config_.config_checks,
                                    reach,
                                    process_logger(),
                                    edges_.get(),
                                    receipts_.get(),
                                    copier_,
                                    regions_.get(),
                                    steering_.get(),
                                    targets_.get(),
                                    live_.get()};
  parts.plan_thread = plan_thread_.get();
  parts.observers = observers_.get();
  parts.nodes = config_.nodes;
  parts.reports = reports_.get();
  parts.joins = joins_.get();
  parts.has_default_health = config_.has_default_health;
  parts.console = console_.get();
  parts.overview = overview_.get();
  parts.traffic = traffic_.get();
  parts.certificates = certificates_.get();
  requested_hosts_ = std::make_unique<RequestedHosts>(*reports_);
  parts.requested_hosts = [this] { return requested_hosts_->list(loop_->now_ms()); };
  parts.oldest_node = [this] {
    return find_most_outdated_node(*reports_, log_->state()->membership().edges(), loop_->now_ms());
  };
  secret_routes_ = std::make_unique<SecretRoutes>(SecretRoutes::Dependencies{
      *loop_, *log_, streams_->history(), secret_cipher_.get(), thread_.get(), config_.heartbeat_ms,
      parts.oldest_node, process_logger(),
      std::bind_front(&PreviousSecrets::find, &monitor_->previous_secrets()),
      std::bind_front(&FleetMonitor::purge_after_secret_rollback, monitor_.get())});
  parts.secrets = secret_routes_.get();
  parts.secret_cipher = secret_cipher_.get();
  handlers_ = std::make_unique<RouteHandlers>(parts);
  api_ = std::make_unique<ApiDispatcher>(*loop_, *log_, *rates_,
                                         monitor_->with_own_routes(handlers_->handlers_by_route_group()),
                                         sessions_.get());
  api_->set_held_states(handlers_->held_states());
  api_->set_refused_machines(problems_->refused_machines());
  problems_->set_held_states(handlers_->held_states());
  problems_->set_node_count(config_.etcd ? config_.nodes.size() : 0);
  if (config_.has_strict_access) api_->require_token_for_metrics();
}

void ControlNodeProcess::create_acme_components() {
  certificates_ = std::make_unique<CertificateRoutes>(*loop_, *log_, secrets_.get(), config_.heartbeat_ms);
  observers_->serve_dns_challenges_from(*log_);
  if (secrets_ == nullptr) return;
  allowed_resolver_ = std::make_unique<probe::FilteringResolver>(
      *resolver_, config::origin_address_rules(config_.listen, config_.allow_origins));
  certificate_controller_ =
      std::make_unique<FleetCertificateController>(FleetCertificateController::Dependencies{
          *loop_, *allowed_resolver_, *log_, *leadership_, *secrets_, certificates_->edge_sync_tracker(),
          observers_->dns_challenges(), config_.acme_dns_hook, process_logger()});
  acme_secrets_ = std::make_unique<AcmeSecretResolver>(
      *log_, *secret_cipher_,
      [this](AcmeSecretResolver::Settings acme) { certificate_controller_->set_settings(std::move(acme)); });
  observers_->set_registration_callback([this] { certificate_controller_->on_name_server_seen(); });
}

void ControlNodeProcess::create_join_components() {
  gone_edges_ = std::make_unique<GoneEdgeDetector>(
      *reports_, GoneEdgeDetector::Limits{config_.leave_after_stop_ms, config_.leave_after_silence_ms,
                                          config_.edge_silence_ms});
  departures_ =
      std::make_unique<EdgeDepartureController>(*loop_, *log_, *leadership_, *reports_, *gone_edges_,
                                                std::min<std::int64_t>(config_.leave_after_stop_ms, 1000));
  const auto oldest_node = [this] {
    return find_most_outdated_node(*reports_, log_->state()->membership().edges(), loop_->now_ms());
  };
  joins_ = std::make_unique<JoinRoutes>(
      JoinRoutes::Dependencies{*loop_, *log_, *reports_, *gone_edges_, cluster_ca_.get(), thread_.get(),
                               config::origin_address_rules(config_.listen, config_.allow_origins),
                               oldest_node},
      JoinRoutes::Options{config_.certificate_life_ms, config_.join_token_life_ms, config_.nodes,
                          preshared_.join_secrets, name_server_key_});
}

bool ControlNodeProcess::is_starting() const {
  if (log_->has_fatal_error()) return false;
  if (admin_recovery_->is_requested()) return true;
  if (cluster_ca_ == nullptr) return false;
  return !log_->has_loaded_state() || !identity_->has_settled() || !log_->state()->has_admin_token();
}

Result<void> ControlNodeProcess::start_health_observer() {
  if (!config_.observe) return {};
  auto votes = NodeHealthObserver::create(
      config_, {.loop = *loop_,
                .log = *log_,
                .reach = config::origin_address_rules(config_.listen, config_.allow_origins),
                .on_update = [this] { health_->on_probe_update(); },
                .logger = process_logger()});
  if (!votes) return Failure(votes.error());
  node_votes_ = *std::move(votes);
  health_->set_non_edge_report_source([this] { return node_votes_->observer_reports(); });
  return {};
}

// Loads the cluster key and creates the components that need it. The cluster CA is created only with TLS,
// because edges join with client certificates.
Result<void> ControlNodeProcess::load_cluster_key() {
  const Result<std::optional<Aes256Gcm::Key>> key = load_or_create_cluster_key(config_);
  if (!key && config_.tls) return Failure(key.error());
  // Without a cluster key, sign sessions with a random key: they are then valid only on this node and until
  // it restarts.
  Aes256Gcm::Key own{};
  fill_random(own.data(), own.size());
  sessions_ = std::make_unique<ConsoleSessions>(key && *key ? **key : own, config_.tls.has_value());
  observers_ = std::make_unique<ObserverRoutes>(*loop_, key ? *key : std::nullopt, config_.has_strict_access);
  if (!config_.tls) return {};
  if (*key) name_server_key_ = derive_key(**key, "name servers");
  if (*key) cluster_ca_ = std::make_unique<ClusterCa>(**key);
  if (*key) secrets_ = std::make_unique<CertificateSecrets>(**key);
  if (*key) secret_cipher_ = std::make_unique<SecretCipher>(**key);
  if (cluster_ca_ != nullptr || !config_.tls->own) return {};
  return missing_cluster_key_error();
}

std::vector<std::string> ControlNodeProcess::certificate_host_names() const {
  std::vector<std::string> names = config_.tls->names;
  names.push_back(machine_name());
  names.push_back("localhost");
  names.push_back("127.0.0.1");
  if (!config_.listen.is_unspecified()) names.push_back(config_.listen.ip());
  std::sort(names.begin(), names.end());
  names.erase(std::unique(names.begin(), names.end()), names.end());
  return names;
}

std::vector<RolloutEdgeStatus> ControlNodeProcess::edge_statuses_for_rollout() const {
  std::vector<RolloutEdgeStatus> edges;
  for (const auto& [name, record] : log_->state()->membership().edges()) {
    RolloutEdgeStatus& edge = edges.emplace_back();
    edge.name = name;
    edge.region = record.region;
    edge.labels.assign(record.labels.begin(), record.labels.end());
    edge.is_absent = !record.has_joined() || gone_edges_->has_shut_down(record);
    edge.is_drained = record.draining || log_->state()->steering_state().drains().contains(record.region);
    if (const EdgeReports::EdgeStatus* const known = reports_->find(name)) {
      edge.report = to_rollout_report(known->report);
      edge.last_report_ms = known->received_ms;
    }
  }
  return edges;
}

// Logs to standard error when the cluster log becomes out of date or full, and when it recovers. /readyz does
// not give the reason.
void ControlNodeProcess::warn_if_cluster_log_unhealthy() {
  const std::string full = store_->out_of_space_reason();
  const std::string trouble = !log_->is_up_to_date() ? "the log is not current: " + log_->not_current_reason()
                              : !full.empty()        ? "the log takes no commands: " + full + ". " +
                                                           std::string(store_->store_full_message().remedy)
                                                     : "";
  if (trouble != last_problem_) {
    process_logger().log(trouble.empty() ? LogLevel::kInfo : LogLevel::kError,
                         trouble.empty() ? "the log is current again" : trouble);
    last_problem_ = trouble;
  }
  watch_->arm(kStoreCheckIntervalMs);
}

Result<void> ControlNodeProcess::open_listener() {
  if (config_.tls) {
    auto made = TlsServerContext::create(listener_tls_options(config_));
    if (!made) return Failure(made.error());
    tls_ = *std::move(made);
    std::optional<NodeTlsIdentity::ClusterCertOptions> own;
    if (config_.tls->own) own.emplace(*cluster_ca_, certificate_host_names(), config_.certificate_life_ms);
    identity_ = std::make_unique<NodeTlsIdentity>(*loop_, *log_, tls_, listener_tls_options(config_),
                                                  config_.data_folder + "/ca.pem", std::move(own));
  }
  Result<ListenSocket> socket = ListenSocket::open(config_.listen);
  if (!socket) return Failure(socket.error());
  server_ = std::make_unique<ApiServer>(*loop_, *api_, server_limits(config_));
  server_->listen(*std::move(socket), tls_);
  source_ = registry_->add_scrape_callback([this](stats::MetricSink& scrape) {
    report_metrics(scrape);
    monitor_->report_metrics(config_.has_strict_access, scrape);
  });
  return {};
}

void ControlNodeProcess::run() {
  const SystemdWatchdog heartbeat(*loop_, {}, watchdog_interval_ms());
  const LostAddressMonitor lost_addresses(*loop_, process_logger());
  loop_->run();
}

void ControlNodeProcess::reload_certificates() {
  const auto complain = [](const Result<void>& reloaded) {
    if (!reloaded)
      process_logger().error("cannot reload the certificate, so the old one stays in use: " +
                             reloaded.error().context);
  };
  if (etcd_tls_ != nullptr) complain(etcd_tls_->replace_options(etcd_tls_options(*config_.etcd)));
  // A certificate issued by the cluster CA has no file to reload.
  if (tls_ != nullptr && !config_.tls->own) complain(tls_->reload());
}

void ControlNodeProcess::begin_shutdown() {
  if (drain_ != nullptr) return;
  drain_ = std::make_unique<Timer>(*loop_, [this] { loop_->stop(); });
  drain_->arm(config_.drain_timeout_ms);
  parts_to_end_ = 2;
  const auto ended = [this] {
    if (--parts_to_end_ == 0) loop_->stop();
  };
  api_->begin_drain();
  streams_->end_all_streams();
  receipts_->end_all_streams();
  server_->drain(ended);
  leadership_->resign(ended);
}

}  // namespace meridian::control

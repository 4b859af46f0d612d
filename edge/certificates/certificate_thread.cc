#include "edge/certificates/certificate_thread.h"

#include <algorithm>
#include <utility>

#include "config/derived/acme_settings.h"
#include "config/fleet/origin_addresses.h"
#include "edge/certificates/fleet_certificate_source.h"
#include "edge/certificates/local_certificate_source.h"
#include "lib/probe/filtering_resolver.h"

namespace meridian::edge {
namespace {

bool has_listener(const config::EdgeConfig& config, bool with_tls) {
  return std::any_of(
      config.listen.begin(), config.listen.end(),
      [with_tls](const config::ListenConfig& each) { return each.tls.has_value() == with_tls; });
}

// Returns the ACME settings, excluding hosts that certificate files already cover.
std::shared_ptr<const acme::AcmeSettings> make_acme_settings(const config::EdgeConfig& config,
                                                             const CertificateStore& store) {
  if (!config.acme) return nullptr;
  std::vector<std::string> regions;
  regions.reserve(config.fleet_regions.size());
  for (const auto& [region, country] : config.fleet_regions) regions.push_back(region);
  acme::AcmeSettings settings = config::to_acme_settings(*config.acme, config.sites, regions);
  std::erase_if(settings.names,
                [&store](const std::string& name) { return store.has_file_certificate_for(name); });
  std::erase_if(settings.unserved_private_names,
                [&store](const std::string& name) { return store.has_file_certificate_for(name); });
  if (config.resolver.nameserver.is_valid()) settings.dns.nameserver = config.resolver.nameserver.to_string();
  return std::make_shared<const acme::AcmeSettings>(std::move(settings));
}

}  // namespace

CertificateThread::~CertificateThread() { certificates_.certificate_store().set_on_demand_hook(nullptr); }

Result<void> CertificateThread::start_if_needed(const config::EdgeConfig& config,
                                                const ControlThread* control) {
  const bool is_of_fleet = control != nullptr && control->has_control_nodes();
  auto nodes = is_of_fleet ? control->control_node_options() : std::nullopt;
  const bool is_needed = is_of_fleet ? nodes && config.control : config.acme.has_value();
  if (running_ != nullptr || !is_needed || !has_listener(config, true)) return {};
  if (is_of_fleet && config.acme && !config.has_fleet_sites)
    logger_.warning(
        "`acme` in this file has no effect: put it into the fleet's configuration, because the control plane "
        "orders the certificates");
  auto running = std::make_unique<ThreadState>();
  auto loop = EventLoop::create();
  if (!loop) return Failure(loop.error());
  running->loop = *std::move(loop);
  Resolver::Options names;
  if (!is_of_fleet && config.resolver.nameserver.is_valid())
    names.nameserver = config.resolver.nameserver.to_string();
  running->resolver = Resolver::create(*running->loop, names);
  if (is_of_fleet)
    running->allowed =
        std::make_unique<probe::FilteringResolver>(*running->resolver, config::origin_address_rules(config));
  const std::string path =
      is_of_fleet ? config.control->data_folder + "/certificates" : config.acme->data_folder;
  auto folder = CertificateFolder::open(path);
  if (!folder && !is_of_fleet)
    folder.error().context += "; set `acme.data` to a folder that the edge may write";
  if (!folder) return Failure(folder.error());
  running->folder = *std::move(folder);
  const CertificateSource::Dependencies parts{*running->loop,
                                              is_of_fleet ? *running->allowed : *running->resolver,
                                              *running->folder, certificates_, logger_};
  if (nodes) {
    auto servers = ControlNodeClients::create(*running->loop, *running->resolver, *std::move(nodes));
    if (!servers) return Failure(servers.error());
    running->source = std::make_unique<FleetCertificateSource>(parts, *config.control, *std::move(servers));
  } else {
    auto orders = LocalCertificateSource::open(parts, counts_);
    if (!orders) return Failure(orders.error());
    running->source = *std::move(orders);
    own_folder_ = path;
  }
  running->gate = std::make_unique<OnDemandCertificateAuthorizer>(parts, *running->source);
  running_ = std::move(running);
  thread_.start("certificates", *running_->loop);
  return {};
}

void CertificateThread::apply_config(const config::EdgeConfig& config) {
  crls_ = CrlMonitor(config);
  for (const std::string& warning : crls_.warnings(system_clock().wall_ms())) logger_.warning(warning);
  has_acme_ = config.acme && has_listener(config, true);
  if (has_acme_ && running_ == nullptr)
    logger_.warning(
        "this edge gets no certificates by `acme`: the control plane sends keys only to edges with "
        "`control.join_token`");
  if (running_ == nullptr) return;
  const std::shared_ptr<const acme::AcmeSettings> settings =
      has_acme_ ? make_acme_settings(config, certificates_.certificate_store()) : nullptr;
  certificates_.set_settings(settings);
  applied_settings_ = settings;
  if (settings != nullptr && !settings->unserved_private_names.empty())
    logger_.warning("public CAs issue no certificates for private names such as " +
                    *settings->unserved_private_names.begin() +
                    "; add a private CA to `acme.authorities`, or add the names to `acme.except`");
  ThreadState* const running = running_.get();
  running->loop->post([running, settings, prefers_tls = !has_listener(config, false)] {
    running->source->apply_settings(settings, prefers_tls);
  });
  if (settings == nullptr) return certificates_.certificate_store().set_on_demand_hook(nullptr);
  certificates_.certificate_store().set_on_demand_hook([running, settings](const std::string& host) {
    if (!OnDemandCertificateAuthorizer::may_get_certificate(host, *settings)) return false;
    running->loop->post(
        [running, settings, host] { running->gate->handle_waiting_handshake(host, *settings); });
    return true;
  });
}

void CertificateThread::release_directory_lock() {
  if (running_ != nullptr)
    running_->loop->post([&source = *running_->source] { source.release_directory_lock(); });
}

CertificateThread::RenewalResult CertificateThread::request_renewal(const std::string& host) {
  if (running_ != nullptr && own_folder_.empty()) return RenewalResult::kOrderedByFleet;
  const std::shared_ptr<const acme::Record> record = certificates_.find(host);
  if (applied_settings_ == nullptr || record == nullptr ||
      !acme::needs_certificate(*record, *applied_settings_))
    return RenewalResult::kUnknownHost;
  running_->loop->post([&source = *running_->source, host] { source.renew_now(host); });
  return RenewalResult::kAccepted;
}

bool CertificateThread::has_directory_changed(const config::EdgeConfig& config) const {
  return config.acme && !own_folder_.empty() && config.acme->data_folder != own_folder_;
}

void CertificateThread::report_metrics(stats::MetricSink& to) const {
  crls_.report_metrics(to, system_clock().wall_ms());
  if (!has_acme_ || running_ == nullptr) return;
  certificates_.report_metrics(to, system_clock().wall_ms());
  to.report_value(stats::SourcedMetric::kAcmeOrders, static_cast<double>(counts_.issued.load()), {"issued"});
  to.report_value(stats::SourcedMetric::kAcmeOrders, static_cast<double>(counts_.failed.load()), {"failed"});
  for (std::size_t i = 0; i < OnDemandCertificateAuthorizer::kOutcomeLabels.size(); ++i)
    to.report_value(stats::SourcedMetric::kAcmeDemands, static_cast<double>(running_->gate->outcome_count(i)),
                    {OnDemandCertificateAuthorizer::kOutcomeLabels[i]});
}

}  // namespace meridian::edge

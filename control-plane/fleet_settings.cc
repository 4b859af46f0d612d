#include "control-plane/fleet_settings.h"

#include <utility>

#include "config/derived/acme_settings.h"
#include "config/derived/zone_names.h"
#include "config/fleet/recent_fleet_configs.h"
#include "config/schema/fleet_config.h"
#include "config/warnings/warnings.h"
#include "control-plane/steering/fleet/fleet_snapshot.h"
#include "lib/base/logger.h"

namespace meridian::control {
namespace {

void add_settings_for_problems(const config::FleetConfig& fleet, FleetSettings& to) {
  for (std::size_t i = 0; fleet.steering && i < fleet.steering->name_servers.size(); ++i) {
    const config::NameServerConfig& server = fleet.steering->name_servers[i];
    to.declared_name_servers.push_back({server.name});
    for (const SocketAddress& address : server.addresses)
      to.declared_name_servers.back().addresses.push_back(address.ip());
  }
  OriginsBySite origins;
  for (const config::SiteConfig& site : fleet.sites) {
    std::vector<std::string>& urls = origins[site.name];
    for (const config::OriginConfig& origin : site.origins) urls.push_back(origin.url);
  }
  to.origins = std::make_shared<const OriginsBySite>(std::move(origins));
  if (!to.health) return;
  to.probed.sites = to.health->sites;
  for (const config::FleetRegionConfig& region : fleet.regions)
    to.probed.addresses[region.name] = region.host_names;
  for (const auto& [region, addresses] : to.health->region_addresses) {
    for (const SocketAddress& address : addresses) to.probed.addresses[region].push_back(address.ip());
  }
}

std::vector<std::string> served_zone_names(const config::SteeringConfig& steering) {
  std::vector<std::string> names = {config::zone_name(steering).to_string()};
  for (const auto& zone : steering.zones) {
    if (const auto name = dns::DomainName::parse(zone.name)) names.push_back(name->to_string());
  }
  return names;
}

Result<FleetSettings> parse_fleet_settings(const std::string& document) {
  config::Warnings warnings;
  const auto parsed = config::parse_shared_fleet_config(document, "document", warnings);
  if (!parsed) return Failure(parsed.error());
  const std::shared_ptr<const config::FleetConfig>& fleet = *parsed;
  for (const std::string& warning : warnings) process_logger().warning(warning);
  FleetSettings settings;
  settings.health = extract_health_probe_settings(*fleet);
  if (fleet->steering && !fleet->regions.empty())
    settings.steering =
        std::make_shared<const steering::SteeringSnapshot>(steering::make_steering_snapshot(*fleet));
  if (fleet->steering) {
    for (const config::NameServerConfig& server : fleet->steering->name_servers)
      settings.name_servers.insert(settings.name_servers.end(), server.addresses.begin(),
                                   server.addresses.end());
  }
  add_settings_for_problems(*fleet, settings);
  settings.has_zone = fleet->steering && !fleet->steering->zone.empty();
  settings.admission.has_certificates = fleet->acme || !fleet->certificates.empty();
  settings.is_failback_manual =
      fleet->health && fleet->steering && fleet->steering->failback == config::FailbackMode::kManual;
  for (const config::FleetRegionConfig& region : fleet->regions)
    settings.admission.region_addresses[region.name] = region.addresses;
  if (fleet->acme) {
    std::vector<std::string> regions;
    regions.reserve(fleet->regions.size());
    for (const config::FleetRegionConfig& region : fleet->regions) regions.push_back(region.name);
    acme::AcmeSettings acme = config::to_acme_settings(*fleet->acme, fleet->sites, regions);
    if (fleet->steering && settings.has_zone) acme.dns.zones = served_zone_names(*fleet->steering);
    settings.acme = std::make_shared<const acme::AcmeSettings>(std::move(acme));
  }
  return settings;
}

}  // namespace

FleetSettingsReader::FleetSettingsReader(ClusterLog& log, BlockingThread& thread, Changed changed)
    : log_(log), thread_(thread), changed_(std::move(changed)) {
  log_.add_observer(*this);
}

FleetSettingsReader::~FleetSettingsReader() { log_.remove_observer(*this); }

void FleetSettingsReader::reload_if_changed(const ClusterState& state) {
  const wire::FleetConfigVersion* const document =
      state.config_history().current_fleet_config().stable_version();
  if (document == nullptr || document->version == version_) return;
  version_ = document->version;
  thread_.submit_job([text = document->text] { return parse_fleet_settings(*text); },
                     [this, version = version_](Result<FleetSettings> settings) {
                       if (version != version_) return;
                       if (!settings) return log_parse_error(settings.error());
                       settings->version = settings->admission.version = version;
                       changed_(*settings);
                     });
}

// Logs a parse failure. Every configuration is validated before it enters the cluster log. If this node
// cannot parse one, a node with a newer release must have accepted it.
void FleetSettingsReader::log_parse_error(const Error& error) const {
  process_logger().error("cannot read version " + std::to_string(version_) +
                         " of the configuration, so the last one stays in use for the health of regions and "
                         "for steering; update this node: " +
                         error.context);
}

}  // namespace meridian::control

#include "control-plane/dns/drain_command.h"

#include "config/schema/dns_config.h"
#include "control-plane/dns/saved_state.h"
#include "lib/base/state_folder.h"

namespace meridian::name_server {

Result<std::string> run_drain_command(const DrainCommand& command) {
  std::string folder = command.data_folder, fleet_file;
  if (folder.empty() && command.config_file.empty()) {
    folder = default_state_folder("meridian-dns");
  } else if (folder.empty()) {
    const Result<config::DnsConfig> config = config::load_dns_config(command.config_file);
    if (!config) return Failure(config.error());
    folder = data_folder_of(*config);
    fleet_file = config->fleet_file;
  }
  const Result<SavedControlPlaneState> saved =
      fleet_file.empty() ? read_saved_state(folder) : SavedControlPlaneState();
  if (!saved) return Failure(saved.error());
  if (fleet_file.empty() && saved->fleet_config_text.empty())
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                folder + " holds no state of a name server; name its folder with --data");
  const Result<config::FleetZoneConfig> zone =
      fleet_file.empty() ? config::parse_fleet_zone_config(saved->fleet_config_text, "the saved document")
                         : config::load_fleet_zone_config(fleet_file);
  if (!zone) return Failure(zone.error());

  const std::string& name = command.region;
  std::string others;
  for (const config::FleetRegionConfig& region : zone->fleet.regions) {
    others += " " + region.name;
    if (region.name != name) continue;
    if (const auto stored = store_local_drain(folder, name, command.drain); !stored)
      return Failure(stored.error());
    const bool drains = command.drain.has_value();
    std::string text = name + (drains ? " drains at" : " has no local drain at") +
                       " this name server; repeat the command at the others\n";
    if (!drains && saved->drains.regions.contains(name))
      text += "warning: the control plane drains " + name +
              " too, so its clients cannot return without a leader; see `meridian region list`\n";
    return text;
  }
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
              "there is no region '" + name + "'; the regions are:" + others);
}

}  // namespace meridian::name_server

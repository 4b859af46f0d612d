#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/schema/dns_config.h"
#include "control-plane/dns/former_names.h"
#include "lib/base/result.h"
#include "lib/probe/observed_edges.h"
#include "lib/recovery/retained_state.h"
#include "lib/steering/map.h"
#include "lib/wire/region_drain.h"
#include "lib/wire/verdict.h"

// The last state received from the control plane. Saved in `control.data`, so that the name server can start
// while the control plane is unreachable.
namespace meridian::name_server {

struct SavedControlPlaneState {
  std::string fleet_config_text;  // fleet configuration text; empty if none was saved
  std::vector<wire::RegionHealthVerdict> verdicts;
  wire::LoggedDrains drains;
  std::string map;  // the leader's serialized steering map; empty if there is none
  std::vector<probe::ObservedEdge> edges;
};
[[nodiscard]] Result<SavedControlPlaneState> read_saved_state(const std::string& folder);
[[nodiscard]] Result<void> save_fleet_config(const std::string& folder, std::string_view text);
[[nodiscard]] Result<void> save_leader_verdicts(const std::string& folder,
                                                const std::vector<wire::RegionHealthVerdict>& verdicts);
// Reads the saved health verdicts that this name server reached without the leader (region_health_monitor.h).
[[nodiscard]] Result<std::vector<wire::RegionHealthVerdict>> read_local_verdicts(const std::string& folder);
[[nodiscard]] Result<void> save_local_verdicts(const std::string& folder,
                                               const std::vector<wire::RegionHealthVerdict>& verdicts);
// Reads the names of the regions that have ever responded to this node's probes.
[[nodiscard]] Result<std::set<std::string>> load_ever_reachable_regions(const std::string& folder);
[[nodiscard]] Result<void> save_ever_reachable_regions(const std::string& folder,
                                                       const std::set<std::string>& regions);

// The addresses that wait for their first successful probe; see control::UnprovenAddresses.
[[nodiscard]] Result<std::set<std::string>> read_unproven_addresses(const std::string& folder);
[[nodiscard]] Result<void> save_unproven_addresses(const std::string& folder,
                                                   const std::set<std::string>& addresses);
[[nodiscard]] Result<FormerNames::Aliases> read_former_names(const std::string& folder);
[[nodiscard]] Result<void> save_former_names(const std::string& folder, const FormerNames::Aliases& aliases);
// Reads the serialized probe::ObserverDiscoveryResponse. Returns an empty string if none was saved.
[[nodiscard]] Result<std::string> read_observer_group(const std::string& folder);
[[nodiscard]] Result<void> save_observer_group(const std::string& folder, std::string_view text);
[[nodiscard]] Result<void> save_logged_drains(const std::string& folder, const wire::LoggedDrains& drains);
[[nodiscard]] Result<void> save_steering_map(const std::string& folder, std::string_view text);
[[nodiscard]] Result<void> save_observed_edges(const std::string& folder,
                                               const std::vector<probe::ObservedEdge>& edges);

// Saves the steering map that the name server has computed itself. nullptr removes it.
[[nodiscard]] Result<void> save_own_map(const std::string& folder, const steering::SteeringMap* map,
                                        std::int64_t now_ms);
struct SavedMap {
  steering::SteeringMap map;
  std::int64_t saved_ms = 0;
};
// Returns nullopt unless a readable map was saved at `oldest_ms` or later.
std::optional<SavedMap> read_own_map(const std::string& folder, std::int64_t oldest_ms);

// Returns the name server's data folder, or "" if it has none.
std::string data_folder_of(const config::DnsConfig& config);

// Saves the state that a restored log is compared with, and its position. The configuration is large, so it
// is written only `with_config`.
[[nodiscard]] Result<void> save_retained_state(const std::string& folder,
                                               const recovery::RetainedState& state,
                                               const recovery::HistoryMark& at, bool with_config);
// Returns the saved position, which is all zero if there is none.
recovery::HistoryMark load_retained_state(const std::string& folder, recovery::RetainedState& to);

}  // namespace meridian::name_server

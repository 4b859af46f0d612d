#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/probe/observed_edges.h"
#include "lib/wire/verdict.h"

// The files in `control.data`: the last state from the control plane, for a start without it.
namespace meridian::name_server {

struct SavedState {
  std::string document;  // empty: none yet
  std::vector<wire::Verdict> verdicts;
  std::vector<std::string> draining;  // names of regions
  std::string map;                    // of the leader; empty: it has made none
  std::vector<probe::ObservedEdge> edges;
};
[[nodiscard]] Result<SavedState> read_saved_state(const std::string& folder);
[[nodiscard]] Result<void> save_fleet_config(const std::string& folder, std::string_view text);
[[nodiscard]] Result<void> save_verdicts(const std::string& folder,
                                         const std::vector<wire::Verdict>& verdicts);
// Which regions this node has found dead itself (region_votes.h).
[[nodiscard]] Result<std::vector<wire::Verdict>> read_local_verdicts(const std::string& folder);
[[nodiscard]] Result<void> save_local_verdicts(const std::string& folder,
                                               const std::vector<wire::Verdict>& verdicts);
// The regions that have ever answered this node's probes.
[[nodiscard]] Result<std::set<std::string>> read_reached_regions(const std::string& folder);
[[nodiscard]] Result<void> save_reached_regions(const std::string& folder,
                                                const std::set<std::string>& regions);
// The text of a probe::ObserverGroup; empty if there is none.
[[nodiscard]] Result<std::string> read_observer_group(const std::string& folder);
[[nodiscard]] Result<void> save_observer_group(const std::string& folder, std::string_view text);
[[nodiscard]] Result<void> save_draining_regions(const std::string& folder,
                                                 const std::vector<std::string>& regions);
[[nodiscard]] Result<void> save_steering_map(const std::string& folder, std::string_view text);
[[nodiscard]] Result<void> save_observed_edges(const std::string& folder,
                                               const std::vector<probe::ObservedEdge>& edges);

}  // namespace meridian::name_server

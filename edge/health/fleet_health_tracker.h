#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "edge/control/control_state.h"
#include "lib/base/mutex.h"
#include "lib/health/service_rank.h"
#include "lib/steering/draining_regions.h"
#include "lib/wire/edge_record_view.h"
#include "lib/wire/verdict.h"

namespace meridian::edge {

// The edges, verdicts and drains of the fleet, as the control plane last reported them. While the edge hears
// no leader, the verdicts are its own.
struct FleetState {
  struct Region {
    std::vector<std::string> edge_hosts;  // the IP addresses or host names of its edges
    bool is_drained = false;
    wire::RegionHealthVerdict verdict;
    bool operator==(const Region&) const = default;
  };
  std::map<std::string, Region, std::less<>> regions;
  std::vector<wire::EdgeRecordView> edges;  // sorted by name
  bool operator==(const FleetState&) const = default;

  // Returns nullptr if the fleet has no such edge.
  const wire::EdgeRecordView* find_edge(std::string_view name) const;
  // Returns true if the edge or its region is drained.
  bool is_drained(std::string_view edge) const;
  // Returns the best rank of the edge's addresses. With an empty `site`, only faults of all sites apply.
  health::ServiceRank rank_of_edge(std::string_view name, std::string_view site) const;
};

// Builds the FleetState from the control plane's events, which arrive on the control thread. Any thread may
// read the result.
class FleetHealthTracker final : public ControlSubscriber {
 public:
  // `changed` is called on the control thread when state() has changed.
  explicit FleetHealthTracker(std::function<void()> changed = [] {}) : changed_(std::move(changed)) {}

  // Returns the current state; never nullptr.
  std::shared_ptr<const FleetState> state() const EXCLUDES(mutex_);
  // Returns true if the verdicts send a site's clients away from all addresses of `edge`, and rank `self`
  // better. Takes no lock while no address has a fault.
  bool is_failing_peer(std::string_view edge, std::string_view self, std::string_view site) const
      EXCLUDES(mutex_);

  // Call these two on the control thread. The replacement is in force until the next one, or nullopt.
  std::vector<wire::RegionHealthVerdict> received_verdicts() const;
  void replace_verdicts(std::optional<std::vector<wire::RegionHealthVerdict>> verdicts);

  void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) override;
  void on_delta(const wire::ControlStreamEvent& delta) override;

 private:
  void apply_event_record(std::string_view kind, const wire::Json& record);
  void publish_fleet_state() EXCLUDES(mutex_);

  const std::function<void()> changed_;
  std::map<std::string, wire::EdgeRecordView> edges_;
  std::map<std::string, wire::RegionHealthVerdict> verdicts_;
  steering::DrainingRegions draining_;
  std::optional<std::vector<wire::RegionHealthVerdict>> replacement_;
  std::atomic<bool> has_faults_{false};
  // Guards `state_`. Held only to copy or replace the pointer.
  mutable Mutex mutex_;
  std::shared_ptr<const FleetState> state_ GUARDED_BY(mutex_) = std::make_shared<const FleetState>();
};

}  // namespace meridian::edge

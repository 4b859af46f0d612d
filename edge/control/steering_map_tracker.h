#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "edge/control/control_state.h"
#include "lib/base/mutex.h"
#include "lib/steering/draining_regions.h"
#include "lib/steering/map.h"
#include "lib/wire/steering_map_assembler.h"
#include "lib/wire/verdict.h"

namespace meridian::edge {

// The steering map and the regions that accept no clients, as of the control plane's latest events.
// Immutable.
struct RegionSteeringState {
  std::shared_ptr<const steering::SteeringMap> map;  // never nullptr
  std::map<std::string, wire::RegionHealthVerdict, std::less<>> unhealthy;
  std::vector<std::string> draining;  // names of the draining regions, sorted

  // Returns true if clients may be redirected from region `from` to `region`. Health verdicts apply only if
  // `has_health` is true.
  bool accepts_clients(std::string_view region, std::string_view from, bool has_health) const;
  // Returns true if the site fails at any address of the region.
  bool has_site_fault(std::string_view region, std::string_view site) const;
};

// Tracks the control plane's steering map and region states. Events arrive on the control state's thread; any
// thread may read the result.
class SteeringMapTracker final : public ControlSubscriber {
 public:
  // `changed` is called on the event thread whenever current_state() may have changed.
  explicit SteeringMapTracker(std::function<void()> changed) : changed_(std::move(changed)) {}

  // Returns a flag that is true if the control plane has published a steering map.
  const std::atomic<bool>& has_map() const { return has_map_; }
  // Returns the current state, as the same object until something changes, or nullptr if there is no map that
  // this release can parse. Parses the map lazily.
  std::shared_ptr<const RegionSteeringState> current_state() EXCLUDES(mutex_);

  void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) override;
  void on_delta(const wire::ControlStreamEvent& delta) override;

 private:
  void apply_record(std::string_view kind, const wire::Json& record) REQUIRES(mutex_);

  const std::function<void()> changed_;
  std::atomic<bool> has_map_{false};
  // Guards the members below. Held while events are applied, and while a map is parsed, which takes
  // milliseconds.
  Mutex mutex_;
  wire::SteeringMapAssembler logged_ GUARDED_BY(mutex_);
  std::map<std::string, wire::RegionHealthVerdict, std::less<>> unhealthy_ GUARDED_BY(mutex_);
  steering::DrainingRegions draining_ GUARDED_BY(mutex_);
  std::shared_ptr<const std::string> read_text_ GUARDED_BY(mutex_);
  std::shared_ptr<const steering::SteeringMap> read_map_ GUARDED_BY(mutex_);  // parsed form of `read_text_`

  // Cached result; nullptr if it must be rebuilt.
  std::shared_ptr<const RegionSteeringState> regions_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge

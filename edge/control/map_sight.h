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
#include "lib/wire/logged_map.h"
#include "lib/wire/verdict.h"

namespace meridian::edge {

// Which region serves whom, and which regions take no clients, by the control plane's last events. Immutable.
struct SteeredRegions {
  std::shared_ptr<const steering::SteeringMap> map;  // never nullptr
  std::map<std::string, wire::Verdict, std::less<>> unhealthy;
  std::vector<std::string> draining;  // by name

  // Whether clients may be sent from the region `from` to this one. `has_health`: verdicts count.
  bool accepts_clients(std::string_view region, std::string_view from, bool has_health) const;
  // Returns true if the site fails at any address of the region.
  bool has_site_fault(std::string_view region, std::string_view site) const;
};

// Follows the control plane's steering of clients. Events come on the thread of the control state; any thread
// reads the result.
class SteeringMapTracker final : public ControlSubscriber {
 public:
  // `changed` is called on the thread of the events, when regions() may differ.
  explicit SteeringMapTracker(std::function<void()> changed) : changed_(std::move(changed)) {}

  // Whether the control plane steers clients: it has a map then.
  const std::atomic<bool>& has_map() const { return has_map_; }
  // The same object until something changes. nullptr: there is no map that this release can read. Reads the
  // map when it is first asked for.
  std::shared_ptr<const SteeredRegions> regions() EXCLUDES(mutex_);

  void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) override;
  void on_delta(const wire::Event& delta) override;

 private:
  void apply_record(std::string_view kind, const wire::Json& record) REQUIRES(mutex_);

  const std::function<void()> changed_;
  std::atomic<bool> has_map_{false};
  // Guards the members below. Held while events are applied, and while a map is read, which takes
  // milliseconds.
  Mutex mutex_;
  wire::SteeringMapAssembler logged_ GUARDED_BY(mutex_);
  std::map<std::string, wire::Verdict, std::less<>> unhealthy_ GUARDED_BY(mutex_);
  steering::DrainingRegions draining_ GUARDED_BY(mutex_);
  std::shared_ptr<const std::string> read_text_ GUARDED_BY(mutex_);
  std::shared_ptr<const steering::SteeringMap> read_map_ GUARDED_BY(mutex_);  // of that text
  std::shared_ptr<const SteeredRegions> regions_ GUARDED_BY(mutex_);          // nullptr: to be made
};

}  // namespace meridian::edge

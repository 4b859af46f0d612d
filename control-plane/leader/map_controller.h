#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/leader/leadership.h"
#include "control-plane/leader/load_keeper.h"
#include "control-plane/steering/snapshot.h"
#include "lib/net/blocking_thread.h"
#include "lib/steering/map.h"

namespace meridian::control {

// The map of the log, which stays in use while the leader makes the next one; or the first one, if there is
// none that this release can read. Pure.
steering::SteeringMap current_steering_map(const std::shared_ptr<const std::string>& logged,
                                           const steering::SteeringSnapshot& now);

// Makes the map that says which region serves whom. While this node leads, it writes to the log each map that
// sends clients elsewhere than the one before, so that all followers of the log answer alike, and the next
// leader continues from there. On the log's loop; owns neither the log nor the thread.
class SteeringMapController final : private LogObserver {
 public:
  // The time between two maps, and between two checks while clients are moving.
  static constexpr std::int64_t kStepMs = 1000;

  // `thread` makes the maps; nullptr: the loop does.
  SteeringMapController(EventLoop& loop, ClusterLog& log, const LeaderElection& leadership,
                        const ClientLoadAggregator& load, BlockingThread* thread);
  ~SteeringMapController();
  SteeringMapController(const SteeringMapController&) = delete;
  SteeringMapController& operator=(const SteeringMapController&) = delete;

  // A version of the fleet's document.
  struct FleetInputs {
    std::uint64_t version = 0;
    std::shared_ptr<const steering::SteeringSnapshot> regions;  // and sites; nullptr: no maps are made
    bool has_health = false;                                    // verdicts count
  };
  void set_fleet_inputs(FleetInputs fleet);
  bool is_enabled() const { return fleet_.regions != nullptr; }
  std::uint64_t version() const { return fleet_.version; }
  // The fleet as it is now, with verdicts, drains and its load. Only while is_on().
  steering::SteeringSnapshot snapshot() const;
  const steering::ClientLoad& load() const { return load_.load(); }
  // How many maps this node has written as the leader.
  std::uint64_t maps_written() const { return maps_written_; }

 private:
  using SharedMap = std::shared_ptr<const steering::SteeringMap>;
  // The map of the log, which is read once.
  struct CachedLogMap {
    std::shared_ptr<const std::string> text;
    SharedMap map;
  };
  struct ComputeResult {
    CachedLogMap logged;
    SharedMap map;
    std::vector<std::string> entries;  // empty: the log has a map that answers alike
    bool is_settled = false;           // time changes nothing
  };
  static ComputeResult compute_map(CachedLogMap logged, const SharedMap& before,
                                   const steering::SteeringSnapshot& now);

  void on_entries(const std::shared_ptr<const ClusterState>& state,
                  std::span<const LogEntry> entries) override;
  void on_reset(const std::shared_ptr<const ClusterState>&) override { schedule_recompute(); }
  void schedule_recompute();
  void recompute_if_needed();
  void on_map_computed(ComputeResult made);
  void append_map_entries(std::vector<std::string> entries);

  EventLoop& loop_;
  ClusterLog& log_;
  const LeaderElection& leadership_;
  const ClientLoadAggregator& load_;
  BlockingThread* const thread_;
  FleetInputs fleet_;
  CachedLogMap logged_;
  SharedMap map_;                // that was made last; nullptr: this node did not lead
  std::uint64_t seen_load_ = 0;  // of load_.changes()
  bool has_changed_ = false;     // something that the last map was made from
  bool is_settled_ = false;
  bool is_busy_ = false;               // a map is being made or written
  std::size_t entries_in_flight_ = 0;  // entries of a map
  std::int64_t computed_ms_ = 0;
  std::uint64_t maps_written_ = 0;
  Timer timer_;
};

}  // namespace meridian::control

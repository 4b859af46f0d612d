#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "control-plane/cluster/cluster_log.h"
#include "control-plane/leader/leader_election.h"
#include "control-plane/leader/steering_map_controller.h"

namespace meridian::control {

// Writes the drains that no command has put into the log. With `steering.failback: manual`, it drains each
// region that fails after it has served, so that only an operator brings its clients back. In every mode it
// extends the name servers' local drains to the fleet, and reports each restore, which ends the older ones.
// Runs on the log's event loop.
class FailbackController final : private LogObserver {
 public:
  struct Dependencies {
    EventLoop& loop;
    ClusterLog& log;
    const LeaderElection& leadership;
    const SteeringMapController& maps;
    // Returns the regions that the name servers have drained without a leader.
    std::function<std::set<std::string>()> name_server_drains;
    std::function<bool(const std::string& region)> has_local_drain;  // at any name server
    std::function<void(const std::string& region, std::int64_t wall_ms)> on_restore;
    std::function<bool(const std::string& region)> has_ordered_drain;  // an operator's, at any name server
  };

  explicit FailbackController(Dependencies deps);
  ~FailbackController();
  FailbackController(const FailbackController&) = delete;
  FailbackController& operator=(const FailbackController&) = delete;

  void set_manual(bool is_manual) { is_manual_ = is_manual; }

 private:
  static constexpr std::int64_t kIntervalMs = 200;
  static constexpr std::string_view kNameServersAuthor = "the name servers";
  static constexpr std::string_view kFailbackAuthor = "manual failback";
  // The first heartbeats that a new leader receives may not represent all name servers.
  static constexpr std::int64_t kAdoptionMs = 3000;

  void on_entries_applied(const std::shared_ptr<const ClusterState>& state,
                          std::span<const LogEntry> entries) override;
  void on_state_reloaded(const std::shared_ptr<const ClusterState>&) override {}
  void update_drains();
  void end_undrained_regions();
  void append_drain(const wire::RegionDrain& drain);
  std::set<std::string> find_drains_to_adopt();

  const Dependencies deps_;
  std::map<std::string, std::int64_t> adopt_at_ms_;  // for each drain that the log lacks
  std::set<std::string> followed_;  // the adopted drains that this node has seen at a name server
  bool is_manual_ = false;
  std::size_t appending_ = 0;
  Timer timer_;
};

}  // namespace meridian::control

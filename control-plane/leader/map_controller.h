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
steering::Map current_map(const std::shared_ptr<const std::string>& logged, const steering::Snapshot& now);

// Makes the map that says which region serves whom. While this node leads, it writes to the log each map that
// sends clients elsewhere than the one before, so that all followers of the log answer alike, and the next
// leader continues from there. On the log's loop; owns neither the log nor the thread.
class MapController final : private LogObserver {
 public:
  // The time between two maps, and between two checks while clients are moving.
  static constexpr std::int64_t kStepMs = 1000;

  // `thread` makes the maps; nullptr: the loop does.
  MapController(EventLoop& loop, ClusterLog& log, const Leadership& leadership, const LoadKeeper& load,
                BlockingThread* thread);
  ~MapController();
  MapController(const MapController&) = delete;
  MapController& operator=(const MapController&) = delete;

  // A version of the fleet's document.
  struct Fleet {
    std::uint64_t version = 0;
    std::shared_ptr<const steering::Snapshot> regions;  // and sites; nullptr: no maps are made
    bool has_health = false;                            // verdicts count
  };
  void use(Fleet fleet);
  bool is_on() const { return fleet_.regions != nullptr; }
  std::uint64_t version() const { return fleet_.version; }
  // The fleet as it is now, with verdicts, drains and its load. Only while is_on().
  steering::Snapshot snapshot() const;
  const steering::ClientLoad& load() const { return load_.load(); }
  // How many maps this node has written as the leader.
  std::uint64_t written() const { return written_; }

 private:
  using SharedMap = std::shared_ptr<const steering::Map>;
  // The map of the log, which is read once.
  struct Logged {
    std::shared_ptr<const std::string> text;
    SharedMap map;
  };
  struct Made {
    Logged logged;
    SharedMap map;
    std::vector<std::string> entries;  // empty: the log has a map that answers alike
    bool is_settled = false;           // time changes nothing
  };
  static Made make(Logged logged, const SharedMap& before, const steering::Snapshot& now);

  void on_entries(const std::shared_ptr<const State>& state, std::span<const Entry> entries) override;
  void on_reset(const std::shared_ptr<const State>&) override { change(); }
  void change();
  void look();
  void take(Made made);
  void append(std::vector<std::string> entries);

  EventLoop& loop_;
  ClusterLog& log_;
  const Leadership& leadership_;
  const LoadKeeper& load_;
  BlockingThread* const thread_;
  Fleet fleet_;
  Logged logged_;
  SharedMap map_;                // that was made last; nullptr: this node did not lead
  std::uint64_t seen_load_ = 0;  // of load_.changes()
  bool has_changed_ = false;     // something that the last map was made from
  bool is_settled_ = false;
  bool is_busy_ = false;          // a map is being made or written
  std::size_t on_their_way_ = 0;  // entries of a map
  std::int64_t looked_ms_ = 0;
  std::uint64_t written_ = 0;
  Timer timer_;
};

}  // namespace meridian::control

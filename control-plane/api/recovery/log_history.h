#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "control-plane/cluster/cluster_log.h"
#include "lib/recovery/messages.h"

namespace meridian::control {

// Tells whether an entry that a follower has applied is in this log. Remembers the newest entries since the
// log's base. The caller reads the store first, so that a lagging node is not taken for a restored one.
class LogHistory {
 public:
  void reset(const ClusterState& base);
  void add(const LogEntry& entry);

  // Returns nullopt if the position of the event stream is too old to tell.
  std::optional<bool> has_event(std::uint64_t seq, std::uint64_t chain) const;
  // Both return true if the follower must hold its state.
  bool has_lost_events(const recovery::HistoryMark& mark, const ClusterState& state) const;
  bool has_lost_secrets(const recovery::HistoryMark& mark, const ClusterState& state) const;
  recovery::HistoryMark secrets_mark(const ClusterState& state) const;

 private:
  static constexpr std::size_t kMaxEntries = 100'000;
  // Ascending sequence numbers, each with its HistoryMark::check. Never empty.
  using Checks = std::deque<std::pair<std::uint64_t, std::uint64_t>>;
  Checks events_ = Checks(1);
  Checks secrets_ = Checks(1);
};

// Returns true if the follower got its state from a cluster with another CA.
bool is_of_other_cluster(const recovery::HistoryMark& mark, const ClusterState& state);

}  // namespace meridian::control

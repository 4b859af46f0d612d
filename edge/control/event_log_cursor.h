#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string_view>

#include "edge/control/control_plane_snapshot.h"
#include "lib/wire/event.h"

namespace meridian::edge {

// A position in the control plane's event log: sequence number and hash chain. See lib/wire/event.h.
struct LogPosition {
  std::uint64_t seq = 0;
  std::uint64_t chain = 0;
  bool operator==(const LogPosition&) const = default;
};

// How a received event relates to the edge's current log position.
enum class EventRelation : std::uint8_t {
  kNext,      // the incremental change (delta event) that directly follows the current position
  kKnown,     // an event that is already known
  kSnapshot,  // a later snapshot of the same log that this edge has been following

  // A snapshot of a different log, as after a restore from backup. Objects cached under the old log must be
  // revalidated.
  kOtherHistory,
  kGap,         // events before this one are missing; request the stream again from the current position
  kWrongChain,  // the event's hash chain does not match; request a snapshot
  kBehind,      // the sending node lags behind this edge, or the event is from a former leader
  kBroken,      // the event cannot be parsed
};
std::string_view name_of(EventRelation follows);

// Tracks an edge's position in the control plane's event log. Events may be duplicated, late, reordered or
// missing; the state always reflects them in log order.
//
// Terms:
// - The epoch increases with each new leader of the control plane.
// - The era is a base number that a new log adds to its sequence numbers.
// - Another history is a log that differs from the one followed so far, as after a restore from backup.
//
// Histories are distinguished by their hash chain where possible. Otherwise, a snapshot belongs to another
// history if its era differs, or if its purges differ in the range that both sides retain.
//
// classify_event() classifies an event, and apply_delta(), apply_snapshot() and apply_heartbeat() apply it.
// No I/O, clock or threads: ControlState handles the journal, purge index and requests.
class EventLogCursor {
 public:
  // Maximum number of retained purge digests. Must be at least the number in a snapshot, so that all can be
  // compared.
  static constexpr std::size_t kMaxPurges = 50'000;

  const LogPosition& position() const { return position_; }
  std::uint64_t leader_epoch() const { return epoch_; }
  // Adds the log's era (a base number that is higher for each new log) to a sequence number. The result can
  // be compared with the numbers of cached objects and purges from earlier logs.
  std::uint64_t to_global_seq(std::uint64_t seq) const { return era_ + seq; }
  std::uint64_t log_era() const { return era_; }
  // Returns the purge floor: the sequence number up to which this edge may have missed purges. Objects cached
  // before it must be revalidated.
  std::uint64_t purge_floor() const { return purge_floor_; }
  void raise_purge_floor(std::uint64_t number) { purge_floor_ = std::max(purge_floor_, number); }
  // Returns the sequence number up to which purge digests have been dropped. The digests of later purges are
  // kept, to check whether a snapshot comes from the same log.
  std::uint64_t purge_digests_dropped_up_to() const { return dropped_up_to_seq_; }
  // Returns the highest purge sequence number that any cached object can carry, in the form that
  // to_global_seq() returns.
  std::uint64_t max_global_seq() const;
  // Classifies a delta, heartbeat or snapshot; `snapshot` is the result of parse_snapshot().
  //
  // Set `is_answer` for the first event of a stream that was requested from this edge's current position.
  // Before it answers, the node reads its log up to that position or to the end. So an older snapshot in its
  // answer proves a different log, and not a lagging node.
  EventRelation classify_event(const wire::ControlStreamEvent& event, const ControlPlaneSnapshot* snapshot,
                               bool is_answer) const;

  // Applies a delta classified as kNext.
  void apply_delta(const wire::ControlStreamEvent& delta);
  // Applies a snapshot classified as kSnapshot or kOtherHistory.
  void apply_snapshot(const wire::ControlStreamEvent& event, const ControlPlaneSnapshot& snapshot,
                      bool is_other_history);
  // Updates the leader epoch from a heartbeat at the current log position.
  void apply_heartbeat(const wire::ControlStreamEvent& heartbeat);

  // These functions restore the state from the journal at startup.
  void restore(std::uint64_t epoch, const LogPosition& position);
  void restore_purge_floor(std::uint64_t era, std::uint64_t floor, std::uint64_t forgotten);
  void restore_purge(std::uint64_t seq, std::string_view payload);

 private:
  struct PurgeDigest {
    std::uint64_t seq;
    std::uint64_t digest;
  };
  bool has_same_purges(const ControlPlaneSnapshot& snapshot) const;
  void record_purge(std::uint64_t seq, std::string_view payload);

  std::uint64_t epoch_ = 0;
  LogPosition position_;
  std::uint64_t era_ = 0;
  std::uint64_t purge_floor_ = 0;
  std::deque<PurgeDigest> purges_;       // purge digests, ordered by sequence number
  std::uint64_t dropped_up_to_seq_ = 0;  // purges up to this sequence number are not in `purges_`
};

}  // namespace meridian::edge

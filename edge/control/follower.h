#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <string_view>

#include "edge/control/stream_snapshot.h"
#include "lib/wire/event.h"

namespace meridian::edge {

// A position in a history of events; see lib/wire/event.h.
struct LogPosition {
  std::uint64_t seq = 0;
  std::uint64_t chain = 0;
  bool operator==(const LogPosition&) const = default;
};

// The meaning of an event for an edge at its current position.
enum class EventRelation : std::uint8_t {
  kNext,      // the next delta
  kKnown,     // an event that is already known
  kSnapshot,  // a snapshot further on in the same history
  // A snapshot of another history: objects that were stored under the old one cannot be trusted.
  kOtherHistory,
  kGap,         // events before this one are missing: request those after the position
  kWrongChain,  // the event follows other events than those applied here: request a snapshot
  kBehind,      // the node knows less than this edge, or follows a former leader
  kBroken,      // the event cannot be read
};
std::string_view name_of(EventRelation follows);

// The rules by which an edge follows a history of events. Events may arrive twice, late, out of order, with
// gaps, from another history or with an old epoch; the state is always that of the events in their order. No
// I/O, time or threads: decide() classifies an event, and accept(), adopt() and learn() apply it.
// ControlState does the rest: journal, purge index, requests.
//
// Two histories are distinguished by their chain, as far as this edge has followed them, and otherwise by the
// purges that both remember. A snapshot belongs to another history if it has other purges where both should
// have the same, or if it has another era.
class EventLogCursor {
 public:
  // The number of remembered purges: at least as many as in a snapshot, because otherwise dropped purges
  // could not be compared.
  static constexpr std::size_t kMaxPurges = 50'000;

  const LogPosition& position() const { return position_; }
  std::uint64_t epoch() const { return epoch_; }
  // Converts a seq of this history into a number that can be compared with stored objects and purges of any
  // history.
  std::uint64_t to_global_seq(std::uint64_t seq) const { return era_ + seq; }
  std::uint64_t era() const { return era_; }
  // Some purges up to this number are unknown, so objects that were stored before have to be revalidated.
  std::uint64_t purge_floor() const { return purge_floor_; }
  void raise_floor(std::uint64_t number) { purge_floor_ = std::max(purge_floor_, number); }
  // Purges up to this seq are not remembered and not used to compare histories.
  std::uint64_t dropped_up_to_seq() const { return dropped_up_to_seq_; }
  // The largest number that any object stored here can have, of this history or an earlier one.
  std::uint64_t max_global_seq() const;
  // Classifies an event: a delta, a heartbeat, or a snapshot together with the result of parse_snapshot().
  // `is_answer`: the event is the beginning of a node's answer to our position. The node has then read at
  // least as far, or has seen that there is nothing more.
  EventRelation classify_event(const wire::Event& event, const StreamSnapshot* snapshot,
                               bool is_answer) const;

  // Applies a delta that is kNext.
  void apply_delta(const wire::Event& delta);
  // Applies a snapshot that is kSnapshot or kOtherHistory.
  void apply_snapshot(const wire::Event& event, const StreamSnapshot& snapshot, bool is_other_history);
  // Applies the epoch of a heartbeat at the current position.
  void apply_heartbeat(const wire::Event& heartbeat);

  // Restore the state from disk, at the start.
  void restore(std::uint64_t epoch, const LogPosition& position);
  void restore_floor(std::uint64_t era, std::uint64_t floor, std::uint64_t forgotten);
  void restore_purge(std::uint64_t seq, std::string_view payload);

 private:
  struct PurgeDigest {
    std::uint64_t seq;
    std::uint64_t digest;
  };
  bool has_same_purges(const StreamSnapshot& snapshot) const;
  void record_purge(std::uint64_t seq, std::string_view payload);

  std::uint64_t epoch_ = 0;
  LogPosition position_;
  std::uint64_t era_ = 0;
  std::uint64_t purge_floor_ = 0;
  std::deque<PurgeDigest> purges_;       // by seq
  std::uint64_t dropped_up_to_seq_ = 0;  // purges up to here are not in purges_
};

}  // namespace meridian::edge

#include "edge/control/event_log_cursor.h"

#include <algorithm>
#include <array>

#include "lib/base/hash.h"

namespace meridian::edge {

std::string_view name_of(EventRelation follows) {
  constexpr std::array<std::string_view, 8> kNames = {"next", "known",       "snapshot", "other-history",
                                                      "gap",  "wrong-chain", "behind",   "broken"};
  return kNames[static_cast<std::size_t>(follows)];
}

std::uint64_t EventLogCursor::max_global_seq() const {
  return std::max(to_global_seq(position_.seq), purge_floor_ > 0 ? purge_floor_ - 1 : 0);
}

// Returns true if the snapshot lists the same past purges as this edge has applied. Purges that either side
// has discarded, or that are newer than this edge's position, are not compared.
bool EventLogCursor::has_same_purges(const ControlPlaneSnapshot& snapshot) const {
  if (era_ != 0 && snapshot.era != era_) return false;
  const std::uint64_t from = std::max({snapshot.floor, snapshot.summarized, dropped_up_to_seq_});
  auto ours = std::upper_bound(purges_.begin(), purges_.end(), from,
                               [](std::uint64_t seq, const PurgeDigest& known) { return seq < known.seq; });
  auto theirs = std::upper_bound(
      snapshot.kept.begin(), snapshot.kept.end(), from,
      [](std::uint64_t seq, const ControlPlaneSnapshot::RetainedPurge& kept) { return seq < kept.seq; });
  for (; theirs != snapshot.kept.end() && theirs->seq <= position_.seq; ++theirs, ++ours) {
    if (ours == purges_.end() || ours->seq != theirs->seq || ours->digest != hash_bytes(theirs->payload))
      return false;
  }
  // This edge must have no further purge up to its position. Later entries do not count: they can be left
  // over from loading a damaged journal.
  return ours == purges_.end() || ours->seq > position_.seq;
}

EventRelation EventLogCursor::classify_event(const wire::ControlStreamEvent& event,
                                             const ControlPlaneSnapshot* snapshot, bool is_answer) const {
  const LogPosition at{event.seq, event.chain};
  const bool is_old_leader = event.epoch < epoch_;
  switch (event.type) {
    case wire::ControlStreamEvent::Type::kHeartbeat:
      if (is_old_leader || event.seq < position_.seq) return EventRelation::kBehind;
      if (event.seq > position_.seq) return EventRelation::kGap;
      return at == position_ ? EventRelation::kKnown : EventRelation::kWrongChain;
    case wire::ControlStreamEvent::Type::kDelta:
      if (event.seq < position_.seq || at == position_) return EventRelation::kKnown;
      if (is_old_leader) return EventRelation::kBehind;
      if (event.prev > position_.seq) return EventRelation::kGap;
      if (event.prev < position_.seq ||
          event.chain !=
              wire::extend_log_checksum(position_.chain, event.seq, event.time_ms, event.kind, event.body))
        return EventRelation::kWrongChain;
      return EventRelation::kNext;
    case wire::ControlStreamEvent::Type::kSnapshot:
      break;
  }
  if (snapshot == nullptr) return EventRelation::kBroken;
  const bool is_further = event.seq > position_.seq || at == position_;
  if (is_further && !is_old_leader)
    return has_same_purges(*snapshot) ? EventRelation::kSnapshot : EventRelation::kOtherHistory;
  // The snapshot is older than this edge's state. That usually means a lagging node, so do not roll back.
  // Only an answer to a request from this edge's position (`is_answer`) proves that the log was replaced.
  return is_answer ? EventRelation::kOtherHistory : EventRelation::kBehind;
}

void EventLogCursor::record_purge(std::uint64_t seq, std::string_view payload) {
  purges_.push_back({seq, hash_bytes(payload)});
  if (purges_.size() <= kMaxPurges) return;
  dropped_up_to_seq_ = std::max(dropped_up_to_seq_, purges_.front().seq);
  purges_.pop_front();
}

void EventLogCursor::apply_delta(const wire::ControlStreamEvent& delta) {
  epoch_ = delta.epoch;
  position_ = {delta.seq, delta.chain};
  if (delta.kind == "purge") record_purge(delta.seq, delta.body);
}

void EventLogCursor::apply_snapshot(const wire::ControlStreamEvent& event,
                                    const ControlPlaneSnapshot& snapshot, bool is_other_history) {
  const std::uint64_t before = max_global_seq();
  era_ = snapshot.era;
  if (is_other_history) {
    // The log was replaced, so every object cached so far must be revalidated. Raise `purge_floor_` above all
    // their sequence numbers; objects below the floor are revalidated.
    purge_floor_ = std::max(before + 1, to_global_seq(snapshot.floor));
    purges_.clear();
    dropped_up_to_seq_ = snapshot.floor;
  } else {
    if (position_.seq < snapshot.floor) {
      raise_purge_floor(to_global_seq(snapshot.floor));
      dropped_up_to_seq_ = std::max(dropped_up_to_seq_, snapshot.floor);
    }
    while (!purges_.empty() && purges_.back().seq > snapshot.floor) purges_.pop_back();
  }
  dropped_up_to_seq_ = std::max(dropped_up_to_seq_, snapshot.summarized);
  for (const ControlPlaneSnapshot::RetainedPurge& kept : snapshot.kept) record_purge(kept.seq, kept.payload);
  epoch_ = event.epoch;
  position_ = {event.seq, event.chain};
}

void EventLogCursor::apply_heartbeat(const wire::ControlStreamEvent& heartbeat) {
  epoch_ = std::max(epoch_, heartbeat.epoch);
}

void EventLogCursor::restore(std::uint64_t epoch, const LogPosition& position) {
  epoch_ = epoch;
  position_ = position;
}

void EventLogCursor::restore_purge_floor(std::uint64_t era, std::uint64_t floor, std::uint64_t forgotten) {
  era_ = era;
  purge_floor_ = floor;
  dropped_up_to_seq_ = forgotten;
}

void EventLogCursor::restore_purge(std::uint64_t seq, std::string_view payload) {
  record_purge(seq, payload);
}

}  // namespace meridian::edge

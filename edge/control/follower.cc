#include "edge/control/follower.h"

#include <algorithm>
#include <array>

#include "lib/base/hash.h"

namespace meridian::edge {

std::string_view name_of(Follows follows) {
  constexpr std::array<std::string_view, 8> kNames = {"next", "known",       "snapshot", "other-history",
                                                      "gap",  "wrong-chain", "behind",   "broken"};
  return kNames[static_cast<std::size_t>(follows)];
}

std::uint64_t Follower::highest() const {
  return std::max(number(position_.seq), floor_ > 0 ? floor_ - 1 : 0);
}

// Whether both know the same purges where both should: between what the snapshot has forgotten, what is
// forgotten here, and our position.
bool Follower::remembers_the_same(const StreamSnapshot& snapshot) const {
  if (era_ != 0 && snapshot.era != era_) return false;
  const std::uint64_t from = std::max({snapshot.floor, snapshot.summarized, forgotten_});
  auto ours = std::upper_bound(purges_.begin(), purges_.end(), from,
                               [](std::uint64_t seq, const Known& known) { return seq < known.seq; });
  auto theirs =
      std::upper_bound(snapshot.kept.begin(), snapshot.kept.end(), from,
                       [](std::uint64_t seq, const StreamSnapshot::Kept& kept) { return seq < kept.seq; });
  for (; theirs != snapshot.kept.end() && theirs->seq <= position_.seq; ++theirs, ++ours) {
    if (ours == purges_.end() || ours->seq != theirs->seq || ours->digest != hash_bytes(theirs->payload))
      return false;
  }
  // A damaged journal may have purges, and no position.
  return ours == purges_.end() || ours->seq > position_.seq;
}

Follows Follower::decide(const wire::Event& event, const StreamSnapshot* snapshot, bool is_answer) const {
  const Position at{event.seq, event.chain};
  const bool is_old_leader = event.epoch < epoch_;
  switch (event.type) {
    case wire::Event::Type::kHeartbeat:
      if (is_old_leader || event.seq < position_.seq) return Follows::kBehind;
      if (event.seq > position_.seq) return Follows::kGap;
      return at == position_ ? Follows::kKnown : Follows::kWrongChain;
    case wire::Event::Type::kDelta:
      if (event.seq < position_.seq || at == position_) return Follows::kKnown;
      if (is_old_leader) return Follows::kBehind;
      if (event.prev > position_.seq) return Follows::kGap;
      if (event.prev < position_.seq ||
          event.chain != wire::next_chain(position_.chain, event.seq, event.time_ms, event.kind, event.body))
        return Follows::kWrongChain;
      return Follows::kNext;
    case wire::Event::Type::kSnapshot:
      break;
  }
  if (snapshot == nullptr) return Follows::kBroken;
  const bool is_further = event.seq > position_.seq || at == position_;
  if (is_further && !is_old_leader)
    return remembers_the_same(*snapshot) ? Follows::kSnapshot : Follows::kOtherHistory;
  // A node that lags is no reason to go back: only one that was told where we are may say that its history is
  // another one.
  return is_answer ? Follows::kOtherHistory : Follows::kBehind;
}

void Follower::remember(std::uint64_t seq, std::string_view payload) {
  purges_.push_back({seq, hash_bytes(payload)});
  if (purges_.size() <= kMostPurges) return;
  forgotten_ = std::max(forgotten_, purges_.front().seq);
  purges_.pop_front();
}

void Follower::accept(const wire::Event& delta) {
  epoch_ = delta.epoch;
  position_ = {delta.seq, delta.chain};
  if (delta.kind == "purge") remember(delta.seq, delta.body);
}

void Follower::adopt(const wire::Event& event, const StreamSnapshot& snapshot, bool is_other_history) {
  const std::uint64_t before = highest();
  era_ = snapshot.era;
  if (is_other_history) {
    // Whatever was stored until now was stored at or below that; what has numbers above it is of the new one.
    floor_ = std::max(before + 1, number(snapshot.floor));
    purges_.clear();
    forgotten_ = snapshot.floor;
  } else {
    if (position_.seq < snapshot.floor) {
      raise_floor(number(snapshot.floor));
      forgotten_ = std::max(forgotten_, snapshot.floor);
    }
    while (!purges_.empty() && purges_.back().seq > snapshot.floor) purges_.pop_back();
  }
  forgotten_ = std::max(forgotten_, snapshot.summarized);
  for (const StreamSnapshot::Kept& kept : snapshot.kept) remember(kept.seq, kept.payload);
  epoch_ = event.epoch;
  position_ = {event.seq, event.chain};
}

void Follower::learn(const wire::Event& heartbeat) { epoch_ = std::max(epoch_, heartbeat.epoch); }

void Follower::restore(std::uint64_t epoch, const Position& position) {
  epoch_ = epoch;
  position_ = position;
}

void Follower::restore_floor(std::uint64_t era, std::uint64_t floor, std::uint64_t forgotten) {
  era_ = era;
  floor_ = floor;
  forgotten_ = forgotten;
}

void Follower::restore_purge(std::uint64_t seq, std::string_view payload) { remember(seq, payload); }

}  // namespace meridian::edge

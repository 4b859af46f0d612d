#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::wire {

struct RendezvousMember {
  std::string name;
  unsigned weight = 1;  // 1 to 1000
  // When the member began to take keys, and when it gave them up, in milliseconds since the Unix epoch. 0:
  // long ago, and never.
  std::int64_t since_ms = 0;
  std::int64_t until_ms = 0;
};

// Determines which member owns a key, and which ones come next. Weighted rendezvous hashing (Thaler and
// Ravishankar, IEEE/ACM ToN 1998; weights by -w / ln(u): Schindelhauer and Schomaker, SPAA 2005): each member
// has a score for each key, and the highest owns it. A new member takes its share from all others, a removed
// member's keys go to all others, and no other key moves. The same list gives the same answers in every
// process, on every machine and in every version, in whatever order the list stands: all arithmetic is on
// integers. Immutable; any thread; a lookup allocates nothing and takes some 7 ns for each member.
//
// A new member takes a tenth of its keys at once and the others one after the other, until `ramp_ms` have
// passed. Members that came within that time of the first one take theirs at once: none of them has had any
// keys for long. A member that leaves gives up all of its keys at once.
class RendezvousHash {
 public:
  using Index = std::uint16_t;
  static constexpr std::size_t kMaxMembers = 1000;
  // A time at which all new members have all of their keys, and all leaving members have left.
  static constexpr std::int64_t kSettled = INT64_MAX;
  // How long the previous owners of a key are remembered.
  static constexpr std::int64_t kRememberedMs = 1'800'000;

  explicit RendezvousHash(std::span<const RendezvousMember> members, std::int64_t ramp_ms = 0);

  std::size_t size() const { return members_.size(); }
  const std::string& name(Index member) const { return names_[member]; }

  // The hash of a key for the functions below. This hash differs from the one that tiers use, so that the
  // keys of one edge are spread evenly in its tiers.
  static std::uint64_t hash_key(std::string_view key);

  // The owner of the key at this time. The ring must not be empty.
  Index owner(std::uint64_t hash, std::int64_t now_ms = kSettled) const;
  // The first members to ask, best first: as many as `choices` has room for and the ring has. Members that do
  // not take the key yet come last. The result is a part of `choices`.
  std::span<const Index> preference_order(std::uint64_t hash, std::span<Index> choices,
                                          std::int64_t now_ms = kSettled) const;
  // The members that may have stored the key before `member` is asked for it, the latest first: those that
  // owned it before `member` did, and the owner, if `member` takes the key only later. Nobody, if `member` is
  // just another choice. The result is a part of `choices`.
  std::span<const Index> previous_owners(std::uint64_t hash, Index member, std::int64_t now_ms,
                                         std::span<Index> choices) const;

  // The largest number of requests that a member may have running when all members together have `total`: its
  // share of `total` + 1, times `bound` (consistent hashing with bounded loads: Mirrokni, Thorup and
  // Zadimoghaddam, SODA 2018). At least one.
  std::uint64_t load_limit(Index member, std::uint64_t total, double bound) const;
  // The first of `choices` that is below its limit; the first of all when none is. `running` is by member.
  Index pick_with_bounded_load(std::span<const Index> choices, std::span<const std::uint32_t> running,
                               double bound) const;

 private:
  struct Member {
    std::uint64_t seed;
    std::uint32_t weight;
    std::int64_t since_ms;
    std::int64_t until_ms;
    bool is_present_at(std::int64_t now_ms) const {
      return since_ms <= now_ms && (until_ms == 0 || until_ms > now_ms);
    }
  };
  // The score of a member for a key: `distance` / weight, the smaller the better.
  struct Score {
    std::uint64_t distance;
    std::uint64_t seed;
    std::uint32_t weight;
    Index member;
    bool is_early;  // the member takes the key only later
    bool is_better_than(const Score& other) const;
  };
  Score compute_score(Index member, std::uint64_t hash, std::int64_t now_ms) const;
  std::int64_t key_ramp_in_time_ms(const Member& member, std::uint64_t mixed_hash) const;
  std::int64_t ownership_start_ms(Index owner, std::uint64_t hash, std::int64_t now_ms) const;

  std::vector<Member> members_;
  std::vector<std::string> names_;
  std::uint64_t total_weight_ = 0;  // of those that stay
  std::int64_t ramp_ms_ = 0;
  std::int64_t last_change_ms_ = 0;  // nobody takes or gives up a key after that
};

}  // namespace meridian::wire

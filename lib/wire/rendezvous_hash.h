#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::wire {

struct RendezvousMember {
  std::string name;
  unsigned weight = 1;  // relative share of the keys, from 1 to 1000

  // The member owns keys from `since_ms` until `until_ms` (Unix times). A `since_ms` of 0 means since long
  // ago. An `until_ms` of 0 means that the member is not leaving.
  std::int64_t since_ms = 0;
  std::int64_t until_ms = 0;
};

// Maps each key to an owner and to fallback members by weighted rendezvous hashing. Every member has a score
// for each key, and the best score wins. Adding or removing a member moves only that member's keys.
//
// A new member ramps up: it gets a tenth of its keys at once, and the rest gradually over `ramp_ms`. Members
// that joined within `ramp_ms` of the first member get all their keys at once, since no cache is warm yet. A
// departing member loses all its keys at once.
//
// All arithmetic is on integers, so results are identical across processes, machines and versions. Member
// order does not matter. Immutable and thread-safe. A lookup allocates nothing and takes about 7 ns per
// member.
//
// See Thaler and Ravishankar, IEEE/ACM ToN 1998. For weights by -w / ln(u), see Schindelhauer and Schomaker,
// SPAA 2005.
class RendezvousHash {
 public:
  using Index = std::uint16_t;
  static constexpr std::size_t kMaxMembers = 1000;
  // A `now_ms` value far in the future, at which every new member has all its keys and every departing member
  // has left.
  static constexpr std::int64_t kSettled = INT64_MAX;
  // How long the previous owners of a key are remembered.
  static constexpr std::int64_t kRememberedMs = 1'800'000;

  explicit RendezvousHash(std::span<const RendezvousMember> members, std::int64_t ramp_ms = 0);

  std::size_t size() const { return members_.size(); }
  const std::string& name(Index member) const { return names_[member]; }

  // Hashes a cache key for owner lookups. Uses a different seed than the cache tiers, so that the keys owned
  // by one edge still spread evenly within its tiers.
  static std::uint64_t hash_key(std::string_view key);

  // Returns the key's owner at `now_ms`. There must be at least one member.
  Index owner(std::uint64_t hash, std::int64_t now_ms = kSettled) const;
  // Fills `choices` with the members to try for a key, best first, and returns the filled part. A new member
  // is listed last until it has taken over this key, which happens within `ramp_ms` of its joining.
  std::span<const Index> preference_order(std::uint64_t hash, std::span<Index> choices,
                                          std::int64_t now_ms = kSettled) const;
  // Finds the members that may still have the key cached: its previous owners, most recent first. Writes them
  // to `choices` and returns the filled part.
  //
  // If `member` is new and has yet to take over the key, the current owner is included too. Returns an empty
  // span if `member` neither owns the key nor is waiting to take it over.
  std::span<const Index> previous_owners(std::uint64_t hash, Index member, std::int64_t now_ms,
                                         std::span<Index> choices) const;

  // Returns the maximum number of in-flight requests for `member`: its weighted share of `total` + 1
  // requests, times `bound`, and at least 1. See "Consistent hashing with bounded loads" (Mirrokni, Thorup
  // and Zadimoghaddam, SODA 2018).
  std::uint64_t load_limit(Index member, std::uint64_t total, double bound) const;
  // Returns the first of `choices` that is below its load limit, or the first choice if none is. `running`
  // holds each member's in-flight requests.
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
  // A member's rendezvous score for a key is `distance` / `weight`; the smallest score wins. `distance` is
  // -log2(h), where h is the hash of key and member, scaled to (0, 1).
  struct Score {
    std::uint64_t distance;
    std::uint64_t seed;
    std::uint32_t weight;
    Index member;
    // True if the member is still ramping up after joining, and has not yet taken over this key.
    bool is_before_ramp_in;
    bool is_better_than(const Score& other) const;
  };
  Score compute_score(Index member, std::uint64_t hash, std::int64_t now_ms) const;
  std::int64_t new_member_takeover_time_ms(const Member& member, std::uint64_t mixed_hash) const;
  std::int64_t ownership_start_ms(Index owner, std::uint64_t hash, std::int64_t now_ms) const;

  std::vector<Member> members_;
  std::vector<std::string> names_;
  std::uint64_t total_weight_ = 0;  // total weight of the members that are not leaving
  std::int64_t ramp_ms_ = 0;
  // Time at which the last membership change is complete. After it, every key keeps its owner.
  std::int64_t last_change_ms_ = 0;
};

}  // namespace meridian::wire

#include "lib/wire/rendezvous_hash.h"

#include <algorithm>
#include <array>
#include <bit>

#include "lib/base/check.h"
#include "lib/base/hash.h"

namespace meridian::wire {
namespace {

constexpr std::uint64_t kKeySeed = 0x6D726452696E674BULL;
constexpr std::uint64_t kNameSeed = 0x6D726452696E674EULL;

// A lookup table of log2(1 + i / 1024), in fixed point with 32 fractional bits. Each entry is computed one
// bit at a time by repeated squaring, since squaring a number doubles its logarithm.
constexpr unsigned kTableBits = 10;
constexpr std::size_t kTableSize = (std::size_t{1} << kTableBits) + 1;
constexpr std::array<std::uint64_t, kTableSize> make_table() {
  std::array<std::uint64_t, kTableSize> table{};
  for (std::size_t i = 0; i < kTableSize - 1; ++i) {
    // `x` is in units of 2^-31, so that its square fits into 64 bits.
    std::uint64_t x = (std::uint64_t{1} << 31U) + (static_cast<std::uint64_t>(i) << (31U - kTableBits));
    std::uint64_t log = 0;
    for (int bit = 31; bit >= 0; --bit) {
      x = (x * x) >> 31U;
      if (x >= std::uint64_t{1} << 32U) {
        x >>= 1U;
        log |= std::uint64_t{1} << static_cast<unsigned>(bit);
      }
    }
    table[i] = log;
  }
  table[kTableSize - 1] = std::uint64_t{1} << 32U;
  return table;
}
constexpr std::array<std::uint64_t, kTableSize> kLog2 = make_table();

// Returns -log2(u / 2^64) in units of 2^-32, at least 1. Interpolates linearly between table entries, with an
// error below 2e-7.
constexpr std::uint64_t negative_log2(std::uint64_t u) {
  u |= 1U;
  const auto zeros = static_cast<unsigned>(std::countl_zero(u));
  const std::uint64_t mantissa = (u << zeros) << 1U;  // without the leading 1 bit
  const std::size_t at = mantissa >> (64U - kTableBits);
  const std::uint64_t between = (mantissa << kTableBits) >> 40U;  // 24-bit interpolation fraction
  const std::uint64_t step = kLog2[at + 1] - kLog2[at];
  const std::uint64_t log = kLog2[at] + (step * between >> 24U);
  return (std::uint64_t{zeros + 1} << 32U) - std::min(log, (std::uint64_t{1} << 32U) - 1);
}

// Mixes all input bits into all output bits (the MurmurHash3 finaliser, with Stafford's constants).
constexpr std::uint64_t mixed(std::uint64_t x) {
  x = (x ^ x >> 30U) * 0xBF58476D1CE4E5B9ULL;
  x = (x ^ x >> 27U) * 0x94D049BB133111EBULL;
  return x ^ x >> 31U;
}

}  // namespace

RendezvousHash::RendezvousHash(std::span<const RendezvousMember> members, std::int64_t ramp_ms)
    : ramp_ms_(ramp_ms) {
  CHECK(members.size() <= kMaxMembers);
  std::int64_t first_ms = kSettled;
  for (const RendezvousMember& member : members) first_ms = std::min(first_ms, member.since_ms);
  for (const RendezvousMember& member : members) {
    const bool is_new = member.since_ms > first_ms && member.since_ms - first_ms > ramp_ms;
    members_.push_back({hash_bytes(member.name, kNameSeed), std::max(member.weight, 1U),
                        is_new ? member.since_ms : 0, member.until_ms});
    names_.push_back(member.name);
    if (member.until_ms == 0) total_weight_ += members_.back().weight;
    if (is_new) last_change_ms_ = std::max(last_change_ms_, member.since_ms + ramp_ms);
    last_change_ms_ = std::max(last_change_ms_, member.until_ms);
  }
}

std::uint64_t RendezvousHash::hash_key(std::string_view key) { return hash_bytes(key, kKeySeed); }

bool RendezvousHash::Score::is_better_than(const Score& other) const {
  if (is_before_ramp_in != other.is_before_ramp_in) return other.is_before_ramp_in;
  // Distances have at most 39 bits and weights 10, so the products cannot overflow.
  const std::uint64_t mine = distance * other.weight;
  const std::uint64_t theirs = other.distance * weight;
  return mine != theirs ? mine < theirs : seed < other.seed;
}

// Returns the time at which a new member takes over a key. The times are spread over `ramp_ms_` by hashing
// `mixed_hash` again.
//
// `mixed_hash` is not used directly, because it also determines the score. The member would then get its
// best-scoring keys first instead of a random sample.
std::int64_t RendezvousHash::new_member_takeover_time_ms(const Member& member,
                                                         std::uint64_t mixed_hash) const {
  constexpr std::int64_t kParts = 1000;
  constexpr std::int64_t kAtOnce = 100;
  if (member.since_ms == 0) return 0;
  const auto part = static_cast<std::int64_t>(mixed(mixed_hash) % std::uint64_t{kParts});
  return member.since_ms + ramp_ms_ * std::max<std::int64_t>(part - kAtOnce, 0) / (kParts - kAtOnce);
}

RendezvousHash::Score RendezvousHash::compute_score(Index member, std::uint64_t hash,
                                                    std::int64_t now_ms) const {
  const Member& m = members_[member];
  const std::uint64_t mixed_hash = mixed(hash ^ m.seed);
  return {.distance = negative_log2(mixed_hash),
          .seed = m.seed,
          .weight = m.weight,
          .member = member,
          .is_before_ramp_in = m.since_ms != 0 && new_member_takeover_time_ms(m, mixed_hash) > now_ms};
}

RendezvousHash::Index RendezvousHash::owner(std::uint64_t hash, std::int64_t now_ms) const {
  CHECK(!members_.empty());
  std::array<Index, 1> buffer{};
  const std::span<const Index> first = preference_order(hash, buffer, now_ms);
  return first.empty() ? 0 : first.front();
}

std::span<const RendezvousHash::Index> RendezvousHash::preference_order(std::uint64_t hash,
                                                                        std::span<Index> choices,
                                                                        std::int64_t now_ms) const {
  // Keep the best scores in an array by insertion sort, which is cheaper than a heap for at most 16 entries.
  constexpr std::size_t kMax = 16;
  std::array<Score, kMax> best;
  const std::size_t wanted = std::min({choices.size(), members_.size(), kMax});
  std::size_t found = 0;
  for (std::size_t i = 0; i < members_.size() && wanted != 0; ++i) {
    if (!members_[i].is_present_at(now_ms)) continue;
    const Score score = compute_score(static_cast<Index>(i), hash, now_ms);
    if (found == wanted && !score.is_better_than(best[found - 1])) continue;
    std::size_t at = found == wanted ? found - 1 : found++;
    for (; at > 0 && score.is_better_than(best[at - 1]); --at) best[at] = best[at - 1];
    best[at] = score;
  }
  for (std::size_t i = 0; i < found; ++i) choices[i] = best[i].member;
  return choices.first(found);
}

// Returns the time since which `owner` has owned the key without interruption, or 0 if it always has.
// Ownership starts when `owner` takes the key over as a new member, or when a member with a better score
// leaves.
std::int64_t RendezvousHash::ownership_start_ms(Index owner, std::uint64_t hash, std::int64_t now_ms) const {
  const Member& m = members_[owner];
  const std::int64_t takes_ms = new_member_takeover_time_ms(m, mixed(hash ^ m.seed));
  std::int64_t from_ms = takes_ms <= now_ms ? takes_ms : m.since_ms;
  for (std::size_t i = 0; i < members_.size(); ++i) {
    const std::int64_t left_ms = members_[i].until_ms;
    if (left_ms <= from_ms || left_ms > now_ms) continue;
    const Score before = compute_score(static_cast<Index>(i), hash, left_ms - 1);
    if (before.is_better_than(compute_score(owner, hash, left_ms - 1))) from_ms = left_ms;
  }
  return from_ms;
}

std::span<const RendezvousHash::Index> RendezvousHash::previous_owners(std::uint64_t hash, Index member,
                                                                       std::int64_t now_ms,
                                                                       std::span<Index> choices) const {
  std::size_t found = 0;
  const std::int64_t oldest_ms = std::max<std::int64_t>(now_ms - kRememberedMs, 0);
  if (last_change_ms_ <= oldest_ms) return choices.first(0);
  Index owner = this->owner(hash, now_ms);
  if (owner != member && !compute_score(member, hash, now_ms).is_before_ramp_in) return choices.first(0);
  // Returns the latest time before `ms` at which at least one member was present. This is `ms` - 1, unless
  // there was a gap without any members.
  const auto moment_before = [this](std::int64_t ms) {
    std::int64_t last_ms = 0;
    for (const Member& each : members_) {
      const std::int64_t end_ms = each.until_ms == 0 ? ms : std::min(each.until_ms, ms);
      if (each.since_ms < end_ms) last_ms = std::max(last_ms, end_ms - 1);
    }
    return last_ms;
  };
  for (std::int64_t at_ms = now_ms; found < choices.size();) {
    const auto known = choices.first(found);
    if (owner != member && std::find(known.begin(), known.end(), owner) == known.end())
      choices[found++] = owner;
    const std::int64_t from_ms = ownership_start_ms(owner, hash, at_ms);
    if (from_ms <= oldest_ms) break;
    at_ms = moment_before(from_ms);
    if (at_ms < oldest_ms) break;
    owner = this->owner(hash, at_ms);
  }
  return choices.first(found);
}

std::uint64_t RendezvousHash::load_limit(Index member, std::uint64_t total, double bound) const {
  if (total_weight_ == 0) return UINT64_MAX;  // all members are leaving
  const double share = static_cast<double>(members_[member].weight) / static_cast<double>(total_weight_);
  return static_cast<std::uint64_t>(bound * share * static_cast<double>(total + 1)) + 1;
}

RendezvousHash::Index RendezvousHash::pick_with_bounded_load(std::span<const Index> choices,
                                                             std::span<const std::uint32_t> running,
                                                             double bound) const {
  std::uint64_t total = 0;
  for (const std::uint32_t load : running) total += load;
  for (const Index member : choices) {
    if (running[member] < load_limit(member, total, bound)) return member;
  }
  return choices.front();
}

}  // namespace meridian::wire

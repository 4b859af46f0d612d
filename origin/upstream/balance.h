#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>

#include "origin/upstream/upstream.h"

namespace meridian::upstream {

// An upstream target that is currently eligible for load balancing.
struct BalanceCandidate {
  std::size_t index = 0;
  unsigned weight = 1;
  unsigned running = 0;
  std::uint64_t seed = 0;
};

// Load balancing algorithm. Stateless and thread-safe: the caller supplies a fresh `random` number and the
// request's `hash`.
class BalancePolicy {
 public:
  virtual ~BalancePolicy() = default;
  // Returns the index of the chosen entry in `candidates`, which must not be empty.
  virtual std::size_t pick(std::span<const BalanceCandidate> candidates, std::uint64_t hash,
                           std::uint64_t random) const = 0;
};

// Draws two targets at random by weight, and picks the target with fewer active requests per weight
// (Mitzenmacher, "The power of two choices").
class PowerOfTwoChoices final : public BalancePolicy {
 public:
  std::size_t pick(std::span<const BalanceCandidate> candidates, std::uint64_t hash,
                   std::uint64_t random) const override;
};

// Weighted rendezvous hashing: removing a target remaps only its own keys (Thaler and Ravishankar; weights by
// the logarithmic method).
class RendezvousHashing final : public BalancePolicy {
 public:
  std::size_t pick(std::span<const BalanceCandidate> candidates, std::uint64_t hash,
                   std::uint64_t random) const override;
};

std::unique_ptr<BalancePolicy> make_balance_policy(UpstreamGroupOptions::Balance kind);

// A fast pseudo-random generator for load balancing and jitter. Not cryptographically secure.
class SplitMix64Rng {
 public:
  explicit SplitMix64Rng(std::uint64_t seed) : state_(seed) {}
  // Returns the next splitmix64 value (Steele, Lea, Flood).
  std::uint64_t next() {
    std::uint64_t z = (state_ += 0x9e3779b97f4a7c15U);
    z = (z ^ (z >> 30U)) * 0xbf58476d1ce4e5b9U;
    z = (z ^ (z >> 27U)) * 0x94d049bb133111ebU;
    return z ^ (z >> 31U);
  }

 private:
  std::uint64_t state_;
};

}  // namespace meridian::upstream

#pragma once

#include <atomic>
#include <cstdint>
#include <memory>

namespace meridian {

inline constexpr std::uint64_t kFairShareDivisor = 4;

// Returns the total up to which an owner may take from a shared resource, if it then holds `held` itself.
//
// An owner may exceed `limit` by a quarter of the part that it does not hold. A single owner thus gets
// exactly `limit`, the largest holders are refused first, and greedy owners converge to equal shares. The
// total stays within 5/4 of `limit`, rounded up. This is the dynamic threshold of shared switch buffers,
// which needs neither preemption nor a list of owners.
constexpr std::uint64_t fair_limit(std::uint64_t limit, std::uint64_t held) {
  return held >= limit ? limit : limit + (limit - held - 1) / kFairShareDivisor + 1;
}

// The amount of a resource that one owner holds on all threads.
using HeldCount = std::atomic<std::uint64_t>;

// Adds one to a HeldCount for its own lifetime.
class HeldUnit {
 public:
  HeldUnit() = default;
  // `count` may be nullptr if the owner is unknown.
  explicit HeldUnit(std::shared_ptr<HeldCount> count) : count_(std::move(count)) {
    if (count_) count_->fetch_add(1, std::memory_order_relaxed);
  }
  HeldUnit(HeldUnit&&) noexcept = default;
  HeldUnit& operator=(HeldUnit&& other) noexcept {
    count_.swap(other.count_);
    return *this;
  }
  ~HeldUnit() {
    if (count_) count_->fetch_sub(1, std::memory_order_relaxed);
  }

  // Returns the owner's units, including this one. An unknown owner counts as holding everything.
  std::uint64_t held() const { return count_ ? count_->load(std::memory_order_relaxed) : UINT64_MAX; }

 private:
  std::shared_ptr<HeldCount> count_;
};

}  // namespace meridian

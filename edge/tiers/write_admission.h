#pragma once

#include <memory>
#include <vector>

#include "edge/tiers/admission_policy.h"
#include "edge/tiers/write_budget.h"
#include "lib/base/mutex.h"

namespace meridian {

// Decides which objects a tier with expensive writes (SSD) accepts, by combining an admission policy with a
// write budget.
//
// As the budget runs low, the policy becomes stricter, so that the rest goes to the objects most likely to be
// read again. When the budget is used up, nothing is admitted.
//
// Thread-safe. Keys are divided among shards, each with its own policy and lock. All shards share the budget.
//
// Example:
//   if (admission.admit({hash, bytes, reused}, clock.mono_ms())) write(...);
//   admission.charge_budget(bytes_moved, clock.mono_ms());  // the tier's own writes: reinsertion, tables
class WriteAdmission {
 public:
  struct Counts {
    std::uint64_t offered = 0, offered_bytes = 0;
    std::uint64_t admitted = 0, admitted_bytes = 0;
    std::uint64_t refused_by_policy = 0;
    std::uint64_t refused_by_budget = 0;
  };

  // A `bytes_per_day` of 0 means unlimited writes.
  WriteAdmission(std::unique_ptr<AdmissionPolicy> policy, std::uint64_t bytes_per_day, std::int64_t now_ms);
  // Creates one shard for each policy. Without policies, only the budget limits admission.
  WriteAdmission(std::vector<std::unique_ptr<AdmissionPolicy>> policies, std::uint64_t bytes_per_day,
                 std::int64_t now_ms);

  // Returns true if the object is admitted, and then charges `offer.bytes` to the write budget.
  bool admit(const AdmissionPolicy::Candidate& offer, std::int64_t now_ms);
  // Charges the write budget for bytes written without admission control.
  void charge_budget(std::uint64_t bytes, std::int64_t now_ms) { budget_.charge(bytes, now_ms); }
  void set_budget(std::uint64_t bytes_per_day, std::int64_t now_ms) {
    budget_.set_rate(bytes_per_day, now_ms);
  }
  // Returns the used fraction of the write budget, from 0 to 1. A tier may use this to stop rewriting old
  // records during garbage collection before the budget is exhausted.
  double used_budget_fraction(std::int64_t now_ms) { return budget_.used_fraction(now_ms); }

  Counts counts() const;

 private:
  struct alignas(64) Shard {
    explicit Shard(std::unique_ptr<AdmissionPolicy> own_policy) : policy(std::move(own_policy)) {}
    // Guards the shard. Held for one decision.
    Mutex mutex;
    const std::unique_ptr<AdmissionPolicy> policy;
    Counts counts GUARDED_BY(mutex);
  };

  std::vector<std::unique_ptr<Shard>> shards_;
  WriteBudget budget_;
};

}  // namespace meridian

#include "edge/tiers/write_admission.h"

#include "edge/tiers/admission_policies.h"

namespace meridian {

WriteAdmission::WriteAdmission(std::unique_ptr<AdmissionPolicy> policy, std::uint64_t bytes_per_day,
                               std::int64_t now_ms)
    : budget_(bytes_per_day, now_ms) {
  shards_.push_back(std::make_unique<Shard>(std::move(policy)));
}

WriteAdmission::WriteAdmission(std::vector<std::unique_ptr<AdmissionPolicy>> policies,
                               std::uint64_t bytes_per_day, std::int64_t now_ms)
    : budget_(bytes_per_day, now_ms) {
  if (policies.empty()) policies.push_back(std::make_unique<AdmitAll>());
  for (auto& policy : policies) shards_.push_back(std::make_unique<Shard>(std::move(policy)));
}

WriteAdmission::Counts WriteAdmission::counts() const {
  Counts sum;
  for (const auto& each : shards_) {
    Shard& shard = *each;
    MutexLock lock(shard.mutex);
    sum.offered += shard.counts.offered;
    sum.offered_bytes += shard.counts.offered_bytes;
    sum.admitted += shard.counts.admitted;
    sum.admitted_bytes += shard.counts.admitted_bytes;
    sum.refused_by_policy += shard.counts.refused_by_policy;
    sum.refused_by_budget += shard.counts.refused_by_budget;
  }
  return sum;
}

bool WriteAdmission::admit(const AdmissionPolicy::Candidate& offer, std::int64_t now_ms) {
  // The middle bits select the shard, because a GhostQueue uses the low and the high bits.
  Shard& shard = *shards_[(offer.hash >> 32U) % shards_.size()];
  MutexLock lock(shard.mutex);
  ++shard.counts.offered;
  shard.counts.offered_bytes += offer.bytes;
  // Call the policy even when the write budget is exhausted, so that its per-object request counts stay up to
  // date.
  if (!shard.policy->admit(offer, budget_.used_fraction(now_ms))) {
    ++shard.counts.refused_by_policy;
    return false;
  }
  if (!budget_.try_consume(offer.bytes, now_ms)) {
    ++shard.counts.refused_by_budget;
    return false;
  }
  ++shard.counts.admitted;
  shard.counts.admitted_bytes += offer.bytes;
  return true;
}

}  // namespace meridian

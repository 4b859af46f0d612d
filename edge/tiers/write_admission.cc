#include "edge/tiers/write_admission.h"

namespace meridian {

bool WriteAdmission::admit(const AdmissionPolicy::Candidate& offer, std::int64_t now_ms) {
  ++counts_.offered;
  counts_.offered_bytes += offer.bytes;
  // Call the policy even when the write budget is exhausted, so that its per-object request counts stay up to
  // date.
  if (!policy_->admit(offer, budget_.used_fraction(now_ms))) {
    ++counts_.refused_by_policy;
    return false;
  }
  if (!budget_.try_consume(offer.bytes, now_ms)) {
    ++counts_.refused_by_budget;
    return false;
  }
  ++counts_.admitted;
  counts_.admitted_bytes += offer.bytes;
  return true;
}

}  // namespace meridian

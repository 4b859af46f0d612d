#include "edge/tiers/admission_policies.h"

#include <algorithm>
#include <bit>
#include <cmath>

#include "lib/base/check.h"

namespace meridian {
namespace {

// Amounts added to an object's count in the frequency sketch when it is offered for writing. It gets 1 for
// the request that fetched it, or 2 if it also had RAM hits.
constexpr unsigned kSeen = 1;
constexpr unsigned kSeenAndReused = 2;
constexpr double kMinRequests = 2;
constexpr double kMaxRequests = FrequencySketch::kMax;

// Counts the candidate in the sketch and returns true if its frequency reaches `threshold`. Counts are
// integers, so a number in [0, 1) derived from the key's hash is added. A threshold of 2.3 thus admits 70% of
// the keys with a count of 2.
bool count_and_test_frequency(FrequencySketch& sketch, const AdmissionPolicy::Candidate& offer,
                              double threshold) {
  sketch.add(offer.hash, offer.reused ? kSeenAndReused : kSeen);
  return sketch.estimate(offer.hash) + hash_to_unit_interval(offer.hash) >= threshold;
}

}  // namespace

double hash_to_unit_interval(std::uint64_t hash) {
  // Remix the hash, so that the result is independent of the bits that index the sketches and ghost queues.
  const std::uint64_t mixed = (hash ^ (hash >> 29U)) * 0xBF58476D1CE4E5B9ULL;
  return static_cast<double>(mixed >> 11U) * 0x1p-53;
}

bool SecondHitAdmission::admit(const Candidate& offer, double scarcity) {
  const bool again = refused_.test_and_remove(offer.hash) || offer.reused;
  if (again && hash_to_unit_interval(offer.hash) >= scarcity) return true;
  refused_.add(offer.hash);
  return false;
}

bool FrequencyAdmission::admit(const Candidate& offer, double scarcity) {
  return count_and_test_frequency(sketch_, offer,
                                  kMinRequests + scarcity * (kMaxRequests + 1 - kMinRequests));
}

bool SizeAwareAdmission::admit(const Candidate& offer, double scarcity) {
  constexpr double kWeight = 0.001;
  const double log_bytes = std::log(static_cast<double>(std::max<std::uint64_t>(offer.bytes, 1)));
  usual_log_bytes_ = any_ ? usual_log_bytes_ + kWeight * (log_bytes - usual_log_bytes_) : log_bytes;
  any_ = true;
  const double beside_usual = std::exp((log_bytes - usual_log_bytes_) / 2);
  const double more = scarcity * (kMaxRequests + 1 - kMinRequests) * beside_usual;
  // `more` is low for small objects. This lower bound on it ensures that small objects too need many requests
  // when the write budget is nearly exhausted.
  const double min_more = scarcity * scarcity * (kMaxRequests + 1 - kMinRequests);
  return count_and_test_frequency(sketch_, offer, kMinRequests + std::max(more, min_more));
}

std::unique_ptr<AdmissionPolicy> make_admission_policy(AdmissionKind kind, std::size_t objects) {
  switch (kind) {
    case AdmissionKind::kAll:
      return std::make_unique<AdmitAll>();
    case AdmissionKind::kSecondHit:
      return std::make_unique<SecondHitAdmission>(objects);
    case AdmissionKind::kFrequency:
      return std::make_unique<FrequencyAdmission>(objects);
    case AdmissionKind::kSizeAware:
      return std::make_unique<SizeAwareAdmission>(objects);
  }
  CHECK(false);
}

std::vector<std::unique_ptr<AdmissionPolicy>> make_sharded_admission_policies(AdmissionKind kind,
                                                                              std::size_t objects) {
  constexpr std::size_t kMinObjectsPerShard = 16'384;
  constexpr std::size_t kMaxAdmissionShards = 16;
  std::vector<std::unique_ptr<AdmissionPolicy>> policies(
      std::bit_floor(std::clamp<std::size_t>(objects / kMinObjectsPerShard, 1, kMaxAdmissionShards)));
  for (auto& policy : policies) policy = make_admission_policy(kind, objects / policies.size());
  return policies;
}

}  // namespace meridian

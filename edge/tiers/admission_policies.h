#pragma once

#include <memory>
#include <vector>

#include "edge/tiers/admission_policy.h"
#include "edge/tiers/frequency_sketch.h"
#include "edge/tiers/ghost_queue.h"

namespace meridian {

// Maps a key hash to a fixed number in [0, 1). When the write budget is low, admission policies use it to
// keep admitting the same subset of keys rather than random ones.
double hash_to_unit_interval(std::uint64_t hash);

// Admits objects regardless of their popularity. Only the write budget limits it: with 30% of the budget
// used, it rejects 30% of keys, chosen by hash.
class AdmitAll final : public AdmissionPolicy {
 public:
  std::string_view name() const override { return "all"; }
  bool admit(const Candidate& offer, double scarcity) override {
    return hash_to_unit_interval(offer.hash) >= scarcity;
  }
  std::size_t footprint_bytes() const override { return 0; }
};

// Admits objects that had a hit in RAM, or that are among the last `remembered` rejected objects. Uses two
// bytes per tracked rejection.
class SecondHitAdmission final : public AdmissionPolicy {
 public:
  explicit SecondHitAdmission(std::size_t remembered) { refused_.set_limit(remembered); }
  std::string_view name() const override { return "second-hit"; }
  bool admit(const Candidate& offer, double scarcity) override;
  std::size_t footprint_bytes() const override { return refused_.footprint_bytes(); }

 private:
  GhostQueue refused_;
};

// The admission policy halves its frequency sketch after this many additions per object in the tier. The
// value is small because most objects are offered only once. Frequent halving clears their counts, which
// would otherwise inflate the counts of colliding keys.
inline constexpr std::size_t kAdmissionSketchWindow = 3;

// Admission policy that accepts objects requested at least twice recently, or more often when the write
// budget is low. Gives the best byte hit ratio for a given budget.
class FrequencyAdmission final : public AdmissionPolicy {
 public:
  explicit FrequencyAdmission(std::size_t objects) { sketch_.reserve_objects(objects); }
  std::string_view name() const override { return "frequency"; }
  bool admit(const Candidate& offer, double scarcity) override;
  std::size_t footprint_bytes() const override { return sketch_.footprint_bytes(); }

 private:
  FrequencySketch sketch_{kAdmissionSketchWindow};
};

// Like FrequencyAdmission, but favours small objects when the write budget is low. The number of requests
// needed for admission grows with sqrt(object size / average object size). Gives the best request hit ratio
// for a given budget.
class SizeAwareAdmission final : public AdmissionPolicy {
 public:
  explicit SizeAwareAdmission(std::size_t objects) { sketch_.reserve_objects(objects); }
  std::string_view name() const override { return "size-aware"; }
  bool admit(const Candidate& offer, double scarcity) override;
  std::size_t footprint_bytes() const override { return sketch_.footprint_bytes(); }

 private:
  FrequencySketch sketch_{kAdmissionSketchWindow};
  double usual_log_bytes_ = 0;  // moving average of log(object size)
  bool any_ = false;
};

enum class AdmissionKind : std::uint8_t { kAll, kSecondHit, kFrequency, kSizeAware };
// Creates an admission policy. `objects` is the approximate number of objects in the tier, and sizes the
// policy's history.
std::unique_ptr<AdmissionPolicy> make_admission_policy(AdmissionKind kind, std::size_t objects);
// Creates the policies for the shards of a WriteAdmission. A small tier gets only one.
std::vector<std::unique_ptr<AdmissionPolicy>> make_sharded_admission_policies(AdmissionKind kind,
                                                                              std::size_t objects);

}  // namespace meridian

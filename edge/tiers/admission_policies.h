#pragma once

#include <memory>

#include "edge/tiers/admission_policy.h"
#include "edge/tiers/frequency_sketch.h"
#include "edge/tiers/ghost_queue.h"

namespace meridian {

// Maps a key hash to a fixed number in [0, 1), so that a scarce write budget always favours the same keys
// instead of a few requests of every key.
double hash_to_unit_interval(std::uint64_t hash);

// Admits all objects, except for a share of keys that grows as the write budget runs out.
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

// Aging window of the admission sketch, in offers per stored object. Most objects are offered only once, so a
// short window reduces collisions.
inline constexpr std::size_t kAdmissionSketchWindow = 3;

// Admits objects that were requested often enough recently: at least twice, and more often when writes are
// scarce. Serves the most bytes for a given budget.
class FrequencyAdmission final : public AdmissionPolicy {
 public:
  explicit FrequencyAdmission(std::size_t objects) { sketch_.reserve_objects(objects); }
  std::string_view name() const override { return "frequency"; }
  bool admit(const Candidate& offer, double scarcity) override;
  std::size_t footprint_bytes() const override { return sketch_.footprint_bytes(); }

 private:
  FrequencySketch sketch_{kAdmissionSketchWindow};
};

// Like FrequencyAdmission, but when writes are scarce, a large object must have been requested more often
// than a small one, by the square root of its size relative to the usual one. Serves the most requests for a
// given budget.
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

}  // namespace meridian

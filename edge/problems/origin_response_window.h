#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "edge/problems/origin_fault.h"
#include "origin/upstream/health/target_evidence.h"

namespace meridian::edge {

// Decides from an origin's recent responses whether most requests fail. The window covers kWindowMs, and more
// if it would have fewer than kMinResponses. Only responses move it, so a pause in traffic changes nothing.
class OriginResponseWindow {
 public:
  static constexpr std::int64_t kWindowMs = 10'000;
  static constexpr std::uint64_t kMinResponses = 4;
  // Time from the first failure to the earliest diagnosis, so that a short burst is outweighed.
  static constexpr std::int64_t kMinAgeMs = 5000;
  // Time without any response after which the window is emptied, with and without a certain fault.
  static constexpr std::int64_t kFaultIdleMs = 1'800'000;
  static constexpr std::int64_t kIdleMs = 60'000;

  void add(const upstream::TargetEvidence::Responses& responses, std::int64_t now_ms);
  // A fault begins when over half of the requests fail, and ends at a quarter.
  const std::optional<OriginFault>& fault() const { return fault_; }
  bool has_failures() const { return !samples_.empty(); }

 private:
  struct TimedSample {
    std::int64_t at_ms = 0;
    upstream::TargetEvidence::Responses responses;
  };
  upstream::TargetEvidence::Responses sum() const;
  void drop_old_samples();

  std::deque<TimedSample> samples_;  // oldest first; empty if none has a failure
  std::int64_t first_failure_ms_ = 0;
  std::optional<OriginFault> fault_;
};

}  // namespace meridian::edge

#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>

#include "origin/upstream/upstream.h"

namespace meridian::upstream {

// Measures the parts of an attempt, one after the other. A part that ends in the turn in which it began has
// taken no time, and does not count.
class PhaseClock {
 public:
  // `to`: what it measures; outlives it.
  explicit PhaseClock(PhaseDurations& to) : to_(to) {}

  // In place of the part that runs, which does not count then.
  void begin(stats::OriginPhase phase, std::int64_t now_us) {
    phase_ = phase;
    began_us_ = now_us;
  }
  // Forgets how long the part that runs has taken so far.
  void restart_phase(std::int64_t now_us) { began_us_ = now_us; }
  // The part that runs has been another one since `at_us`, or since its own beginning if that was later.
  void switch_phase_at(stats::OriginPhase phase, std::int64_t at_us, PhaseHistograms* cells) {
    end(at_us, cells);
    begin(phase, std::max(at_us, began_us_));
  }
  // Ends the part that runs, if there is one. `cells`: where it counts; nullptr: nowhere.
  void end(std::int64_t now_us, PhaseHistograms* cells) {
    if (!phase_ || now_us <= began_us_) return phase_.reset();
    const auto phase = static_cast<std::size_t>(*phase_);
    phase_.reset();
    to_.*kMembers[phase] = now_us - began_us_;
    if (cells != nullptr) (*cells)[phase].observe(now_us - began_us_);
  }

 private:
  // By stats::OriginPhase.
  static constexpr std::int64_t PhaseDurations::*kMembers[] = {
      &PhaseDurations::wait_us, &PhaseDurations::connect_us, &PhaseDurations::tls_us,
      &PhaseDurations::first_byte_us};
  PhaseDurations& to_;
  std::optional<stats::OriginPhase> phase_;
  std::int64_t began_us_ = 0;
};

}  // namespace meridian::upstream

#include "lib/health/site_fault_detector.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace meridian::health {
namespace {

// Returns how many recent probe results are examined for a fault. The address is faulty if at least
// `rules.fall` of them failed. Region probes use the same window size.
unsigned failure_window_size(const HealthCheckRules& rules) { return 2 * rules.fall - 1; }

}  // namespace

void ProbeResultHistory::add(bool is_good) {
  constexpr unsigned kSettlingSuccesses = 64;
  if (!is_good && all_recent_succeeded(1)) successes_to_settle_ = kSettlingSuccesses;
  if (is_good && is_flaky()) --successes_to_settle_;
  failed_ = (failed_ << 1) | (is_good ? 0 : 1);
  ++size_;
}

unsigned ProbeResultHistory::count_recent_failures(unsigned among_last) const {
  return static_cast<unsigned>(
      std::popcount(failed_ & ((std::uint64_t{1} << std::min(among_last, 63U)) - 1)));
}

void SiteFaultDetector::add_result(std::string failure) {
  results_.add(failure.empty());
  if (!failure.empty()) failure_reason_ = std::move(failure);
}

void SiteFaultDetector::compare_with_reference(const ProbeResultHistory& reference,
                                               const HealthCheckRules& rules) {
  const unsigned window = failure_window_size(rules);
  if (is_faulty_) {
    // Sporadic failures are not the address's own if the reference has them too.
    const bool is_intermittent = results_.may_be_intermittent() && !reference.is_flaky();
    const unsigned proof = std::max(rules.rise, is_intermittent ? kSuccessesAfterIntermittence : 0);
    is_faulty_ =
        !results_.all_recent_succeeded(proof) && reference.count_recent_failures(window) < rules.fall;
    return;
  }
  const unsigned run = reference.is_flaky() ? kFailuresBesideFlakyReference : 1;
  is_faulty_ = results_.count_recent_failures(run) == run &&
               results_.count_recent_failures(window) >= rules.fall &&
               reference.all_recent_succeeded(kCleanReferences);
}

bool SiteFaultDetector::needs_reference_probe(const HealthCheckRules& rules) const {
  return is_faulty_ || results_.count_recent_failures(failure_window_size(rules)) > 0;
}

std::int64_t SiteFaultDetector::probe_interval_ms(const ProbeResultHistory& reference,
                                                  const HealthCheckRules& rules) const {
  const std::int64_t quick_ms = rules.interval_ms / 4;
  if (is_faulty_) return results_.all_recent_succeeded(1) ? quick_ms : rules.interval_ms;
  const bool is_undecided = results_.size() < rules.fall ||
                            (needs_reference_probe(rules) && reference.count_recent_failures(1) == 0);
  return is_undecided ? quick_ms : kIdleSiteIntervals * rules.interval_ms;
}

}  // namespace meridian::health

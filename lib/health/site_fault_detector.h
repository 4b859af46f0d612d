#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <string>

#include "lib/health/probe_state.h"

namespace meridian::health {

// The success or failure of each of the last 64 requests.
class ProbeResultHistory {
 public:
  void add(bool is_good);
  std::size_t size() const { return size_; }
  unsigned count_recent_failures(unsigned among_last) const;
  // Returns true if there are at least `count` results, and the last `count` are good.
  bool all_recent_succeeded(unsigned count) const {
    return size_ >= count && count_recent_failures(count) == 0;
  }
  // Returns true if a failure has followed a success, and fewer than 64 successes have followed that.
  bool is_flaky() const { return successes_to_settle_ > 0; }
  // Returns false if the failures are one run that is too long for chance.
  bool may_be_intermittent() const {
    constexpr int kMinOutage = 10;
    return std::popcount(failed_ & ~(failed_ >> 1)) > 1 || std::popcount(failed_) < kMinOutage;
  }
  // Forgets the results, but not is_flaky().
  void clear() { failed_ = size_ = 0; }

 private:
  std::uint64_t failed_ = 0;  // one bit per result, with the newest in the lowest bit
  std::size_t size_ = 0;
  unsigned successes_to_settle_ = 0;
};

// Decides whether a site fails at one address while it works elsewhere, by comparing probes of that address
// with probes of a reference address. An origin outage also fails at the reference, so it is not blamed on
// the address. A value type that does no I/O.
class SiteFaultDetector {
 public:
  // Number of consecutive successful probes needed from the reference (another address that serves the same
  // site) before this address is declared faulty.
  static constexpr unsigned kCleanReferences = 8;
  // An origin that fails at random everywhere soon produces a few failures here and those successes there. So
  // beside a flaky reference, this many probes must fail in a row. At any error rate, the chance of both runs
  // is below 1 in 200,000.
  static constexpr unsigned kFailuresBesideFlakyReference = 10;
  // An intermittent fault often lets `rise` probes pass, so this many must pass to end it.
  static constexpr unsigned kSuccessesAfterIntermittence = 32;

  // Records one probe of the site at the address being checked. `failure` is the error text, or empty for a
  // good response.
  void add_result(std::string failure);
  // Re-evaluates whether the address is faulty. Call after each result from the address or the reference.
  void compare_with_reference(const ProbeResultHistory& reference, const HealthCheckRules& rules);

  bool is_faulty() const { return is_faulty_; }
  const std::string& failure_reason() const { return failure_reason_; }
  // Returns true if the site recently failed at this address. The caller must then probe the same site at
  // another address (the reference), to tell an address fault from an origin outage.
  bool needs_reference_probe(const HealthCheckRules& rules) const;
  // Returns the delay between probes of this address. The delay is short while is_faulty() may be about to
  // change. Otherwise it is long, to avoid loading an origin that is failing.
  std::int64_t probe_interval_ms(const ProbeResultHistory& reference, const HealthCheckRules& rules) const;

 private:
  ProbeResultHistory results_;
  std::string failure_reason_;  // reason for the last failure
  bool is_faulty_ = false;
};

// Delay between site probes while the result is unlikely to change, as a multiple of the health check
// interval.
inline constexpr std::int64_t kIdleSiteIntervals = 5;

}  // namespace meridian::health

#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

#include "lib/health/mind.h"

namespace meridian::health {

// The results of the last 64 requests.
class ResultHistory {
 public:
  void add(bool is_good);
  std::size_t size() const { return size_; }
  unsigned failures(unsigned among_last) const;
  // Returns true if there are at least `count` results, and the last `count` are good.
  bool all_recent_succeeded(unsigned count) const { return size_ >= count && failures(count) == 0; }

 private:
  std::uint64_t failed_ = 0;  // one bit for each result, the newest lowest
  std::size_t size_ = 0;
};

// Decides whether one address fails for a site while the site works elsewhere. The observer requests the site
// at that address and at a reference address. An origin that fails for everybody fails at the reference too,
// and is no fault of the address. Pure; plain value.
class SiteFaultDetector {
 public:
  // The good results in a row that the reference needs. An origin that fails half of all requests rarely
  // gives so many.
  static constexpr unsigned kCleanReferences = 8;

  // Adds a result of the suspected address. `failure` is empty for a good response.
  void add_result(std::string failure);
  // Call this after each result of the address or of the reference.
  void compare_with_reference(const ResultHistory& reference, const HealthCheckRules& rules);

  bool is_faulty() const { return is_faulty_; }
  const std::string& failure_reason() const { return failure_reason_; }
  // Returns true if recent requests to the address have failed, so that the reference is needed.
  bool needs_reference(const HealthCheckRules& rules) const;
  // Returns the time between two requests to the address: short while the result may be about to change, and
  // long while nothing can be gained, to spare an origin that is in trouble.
  std::int64_t probe_interval_ms(const ResultHistory& reference, const HealthCheckRules& rules) const;

 private:
  ResultHistory results_;
  std::string failure_reason_;  // the last failure
  bool is_faulty_ = false;
};

// The pause between site probes that are unlikely to change anything, in probe intervals.
inline constexpr std::int64_t kIdleSiteIntervals = 5;

}  // namespace meridian::health

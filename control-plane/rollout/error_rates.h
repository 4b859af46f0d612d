#pragma once

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <string>

#include "control-plane/rollout/observed_edge.h"

namespace meridian::control {

// Requests and errors of edges, as differences of what their reports count.
struct ErrorCounts {
  std::uint64_t requests = 0;
  std::uint64_t errors = 0;

  ErrorCounts& operator+=(const ErrorCounts& other) {
    requests += other.requests, errors += other.errors;
    return *this;
  }
  // At most a million, as the log refuses more. An edge may report more errors than requests: when earlier
  // requests have failed since, or when its report is wrong.
  std::uint64_t error_rate_ppm() const {
    return requests == 0 ? 0 : std::min(errors, requests) * 1'000'000 / requests;
  }
};

// Keeps the requests and errors of each edge over the last minute and since it runs its current version, and
// how often it has crashed with that version. The caller gives the time, by a monotonic clock. A plain value;
// not thread-safe.
class ErrorRates {
 public:
  static constexpr std::int64_t kWindowMs = 60'000;
  static constexpr std::int64_t kStepMs = 5'000;

  void record_reports(std::int64_t now_ms, std::span<const ObservedEdge> edges);

  // Over the last minute, or since the first report.
  ErrorCounts recent_counts(const std::string& edge) const;
  // Since the edge first reported its current version.
  ErrorCounts current_version_counts(const std::string& edge) const;
  std::uint64_t current_version_crashes(const std::string& edge) const;

 private:
  struct Checkpoint {
    std::int64_t at_ms = 0;
    ErrorCounts total;
  };
  struct EdgeHistory {
    std::int64_t started_ms = 0;  // of the process whose counts these are
    ErrorCounts seen;             // that process's last report
    ErrorCounts total;            // over all processes of the edge that have reported
    std::uint64_t version = 0;
    ErrorCounts at_version;  // the total when the edge first reported that version
    std::uint64_t crashes = 0;
    std::deque<Checkpoint> marks;
  };
  static ErrorCounts counts_between(const ErrorCounts& then, const ErrorCounts& now) {
    return {now.requests - then.requests, now.errors - then.errors};
  }

  std::map<std::string, EdgeHistory> edges_;
};

}  // namespace meridian::control

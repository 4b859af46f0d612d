#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace meridian::wire {

// A problem that one edge has observed, on itself or by an outside check. Part of the edge's status report.
struct ObservedProblem {
  std::string kind;     // a name from problems.def. A later release may send other names
  std::string site;     // empty if the problem does not belong to one site
  std::string region;   // the region that an outside check has failed for; empty if the edge has the problem
  std::string subject;  // the host, origin, server or file that has the problem; may be empty
  // One sentence that names the cause. It contains no counts or durations: it is the value of a metric label,
  // and must stay the same while the cause does.
  std::string cause;
  // For how long the edge has observed the problem. This is not a time, because the edge's clock may be
  // wrong.
  std::uint64_t age_ms = 0;
  bool operator==(const ObservedProblem&) const = default;
};

// The latest results of an edge's outside checks, one for each pair of site and region that it checks.
struct OutsideCheckTotals {
  std::uint64_t passed = 0;
  std::uint64_t failed = 0;
  std::uint64_t pending = 0;  // pairs that have no result yet
  bool operator==(const OutsideCheckTotals&) const = default;
};

// A report has at most this many problems. The edge sends the most severe ones.
inline constexpr std::size_t kMaxReportedProblems = 64;
inline constexpr std::size_t kMaxProblemNameBytes = 300;  // limit for `kind`, `site`, `region` and `subject`
inline constexpr std::size_t kMaxProblemCauseBytes = 400;

}  // namespace meridian::wire

#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/stats/registry.h"

namespace meridian::stats {

inline constexpr std::string_view kNoDescriptorsCause =
    "the edge has too few file descriptors; raise the limit on open files (LimitNOFILE, ulimit -n)";

// A condition on one of a program's own metrics, under which the program cannot do all of its work. Alerts
// watch the same metrics.
struct ImpairmentRule {
  enum class Test : std::uint8_t { kAbove, kBelow, kRises, kShareAbove, kOutnumbers };
  // A metric's name, optionally followed by "/" and its label values, which are joined by ",".
  std::string_view series;
  Test test;
  double bound;
  // For kAbove, `bound` is a share of this series. For kRises, the impairment lasts until only this series
  // rises. For kShareAbove, `bound` is a share of this counter's recent increase. For
  // kOutnumbers, `series` rises by more than this counter in an interval, and by more than `bound`.
  std::string_view other_series;
  int min_duration_s;
  std::string_view subject;  // of the rules with one subject, only the first that holds counts
  std::string_view cause;
  bool refuses_clients = false;
};
std::span<const ImpairmentRule> impairment_rules();

// Applies the rules to the metrics of this process.
class ImpairmentDetector {
 public:
  static constexpr std::int64_t kIntervalMs = 15'000;
  using Values = std::map<std::string, double, std::less<>>;

  // Reads the metrics if kIntervalMs have passed. Call regularly on the thread of the scrape callbacks, but
  // not from one of them.
  void poll(MetricsRegistry& registry, std::int64_t now_ms);
  // `values` has the series as ImpairmentRule names them.
  void evaluate(Values values, std::int64_t now_ms);
  const std::vector<const ImpairmentRule*>& impairments() const { return impairments_; }

 private:
  bool holds(const ImpairmentRule& rule, const Values& values);

  std::int64_t next_ms_ = 0;
  Values previous_;
  // For kShareAbove: the increases of both counters, with exponential decay.
  std::map<const ImpairmentRule*, std::pair<double, double>> increases_;
  std::map<const ImpairmentRule*, std::int64_t> since_ms_;
  std::vector<const ImpairmentRule*> impairments_;
};

}  // namespace meridian::stats

#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "edge/problems/detected_problem.h"
#include "lib/base/clock.h"
#include "lib/base/logger.h"
#include "lib/base/mutex.h"
#include "lib/stats/sourced_values.h"
#include "lib/wire/observed_problem.h"

namespace meridian::edge {

// The edge's current problems, for status reports, the admin listener and metrics. Logs when a problem begins
// and ends. One thread calls update(); any thread may read.
class ProblemList {
 public:
  static constexpr std::size_t kMaxProblems = 256;
  // Limit on the log messages of one update(), because one fault can affect thousands of sites.
  static constexpr std::size_t kMaxLogLines = 20;

  struct Entry {
    DetectedProblem problem;
    std::int64_t since_ms = 0;       // monotonic time of the first detection
    std::int64_t since_wall_ms = 0;  // the same as Unix time
  };

  ProblemList(const Clock& clock, Logger logger) : clock_(clock), logger_(std::move(logger)) {}

  // Replaces the list. A problem that is missing from `detected` has ended.
  void update(DetectedProblems detected) EXCLUDES(mutex_);
  // Returns the problems, the most severe first, and among those the oldest first.
  std::vector<Entry> entries() const EXCLUDES(mutex_);
  std::vector<wire::ObservedProblem> for_report() const EXCLUDES(mutex_);
  void report_metrics(stats::MetricSink& to) const EXCLUDES(mutex_);

 private:
  using Key = std::tuple<wire::ProblemKind, std::string, std::string>;
  struct Tracked {
    Entry entry;
    bool is_confirmed = false;
  };
  using TrackedProblems = std::map<Key, Tracked>;
  void log_changes(const TrackedProblems& before) const;
  void publish() EXCLUDES(mutex_);

  const Clock& clock_;
  const Logger logger_;
  TrackedProblems tracked_;  // used only by update()
  // Guards the published list. Held while it is copied or replaced.
  mutable Mutex mutex_;
  std::vector<Entry> entries_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge

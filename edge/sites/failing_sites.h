#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "edge/sites/site_series.h"
#include "lib/base/mutex.h"

namespace meridian::edge {

// Finds the sites whose requests often end with 5xx, for the answers to observers, which then compare this
// edge with other regions. Reads the sites' counters only when it is asked. Any thread.
class FailingSites {
 public:
  // The counters are read at most once in this time.
  static constexpr std::int64_t kRefreshMs = 250;
  // A site stays in the list for this time.
  static constexpr std::int64_t kKeepMs = 5000;
  static constexpr std::size_t kMaxKept = 256;

  explicit FailingSites(const SiteSeriesRegistry& series) : series_(series) {}

  // Returns the config::site_token() of each site for which at least a quarter of the requests that the cache
  // did not answer ended with 5xx, between two calls. Of more than wire::EdgeCondition::kMostSites, each
  // second has another selection.
  std::vector<std::uint64_t> failing_site_tokens(std::int64_t now_ms) EXCLUDES(mutex_);

 private:
  void refresh(std::int64_t now_ms) REQUIRES(mutex_);

  const SiteSeriesRegistry& series_;
  // Guards all below. Held while the counters are read; the locks of the series are taken inside it.
  Mutex mutex_;
  std::int64_t refreshed_ms_ GUARDED_BY(mutex_) = -kRefreshMs;
  std::map<std::string, SiteErrorCounts, std::less<>> counted_
      GUARDED_BY(mutex_);                                               // by the name of the series
  std::map<std::uint64_t, std::int64_t> failed_ms_ GUARDED_BY(mutex_);  // by token
};

}  // namespace meridian::edge

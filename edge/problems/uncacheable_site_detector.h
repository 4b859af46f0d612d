#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "edge/problems/detected_problem.h"
#include "edge/sites/cacheability_history.h"

namespace meridian::edge {

// Detects sites whose formerly cacheable URLs now get uncacheable responses. Main thread only.
class UncacheableSiteDetector {
 public:
  // The window covers kWindowMs, and more if it would have fewer than kMinResponses.
  static constexpr std::int64_t kWindowMs = 10'000;
  static constexpr std::uint64_t kMinResponses = 5;
  // A site with more hits than this for each uncacheable response is still cached well enough.
  static constexpr std::uint64_t kMaxHitsPerLoss = 20;
  // Time without any evidence after which a site is forgotten, with and without a problem.
  static constexpr std::int64_t kProblemIdleMs = 1'800'000;
  static constexpr std::int64_t kIdleMs = 60'000;

  // Returns a site's cumulative cache hits: 0 if they are not counted separately, and nullopt if the site no
  // longer exists or does not use the cache.
  using CountHits = std::function<std::optional<std::uint64_t>(const std::string& site)>;

  void detect(const CacheabilityHistory::ChangesBySite& changes, const CountHits& count_hits,
              std::int64_t now_ms, DetectedProblems& to);

 private:
  struct TimedChanges {
    std::int64_t at_ms = 0;
    std::uint64_t lost = 0;
    std::uint64_t regained = 0;
    std::uint64_t hits = 0;
  };
  struct SiteState {
    std::int64_t since_ms = 0;
    std::uint64_t hits = 0;            // cumulative hits at the last round
    std::deque<TimedChanges> samples;  // oldest first
    std::map<http::NotStoredReason, std::uint64_t> reasons;
    std::int64_t last_loss_ms = 0;
    bool has_regained = false;  // a URL has become cacheable again since the last uncacheable response
    bool is_uncacheable = false;
  };
  // Returns false if the site needs no further attention.
  static bool update(SiteState& site, const CacheabilityHistory::Changes& changes, std::uint64_t hits,
                     std::int64_t now_ms);

  std::map<std::string, SiteState, std::less<>> sites_;
};

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/mutex.h"
#include "lib/probe/probed_site_index.h"
#include "lib/wire/verdict.h"

// An edge adds its own probe results to each answer to a probe. Observers therefore hear the edges that
// they reach, also without a control plane.
namespace meridian::probe {

inline constexpr std::size_t kMaxEdgeViewBytes = std::size_t{16} * 1024;

// Returns one line of JSON, or "" if it would exceed kMaxEdgeViewBytes. Anybody can read that line, so it has
// no error texts, and hashes in place of the names of sites.
std::string serialize_public_view(std::string_view edge, wire::ObserverHealthReport view);

// The last view of each edge that has answered a probe. Thread-safe.
class EdgeViews {
 public:
  // Limits the memory that the servers at one region's addresses can occupy.
  static constexpr std::size_t kMaxEdgesPerRegion = 64;
  // A view is forgotten after this many intervals.
  static constexpr std::int64_t kLifetimeIntervals = 10;

  struct View {
    std::string edge, region;
    wire::ObserverHealthReport report;
    std::int64_t received_ms = 0;
  };
  // Ignores a malformed `line`. The next view is due within `interval_ms`.
  void record(const std::string& region, std::string_view line, const ProbedSiteIndex::Sites& sites,
              std::int64_t interval_ms, std::int64_t now_ms) EXCLUDES(mutex_);
  std::vector<View> recent_views(std::int64_t now_ms) const EXCLUDES(mutex_);

 private:
  struct Entry {
    std::string line;
    View view;
    bool has_expired(std::int64_t now_ms) const;
  };
  // Guards the entries. Held while one is parsed, or all are copied.
  mutable Mutex mutex_;
  std::map<std::string, std::vector<Entry>> by_region_ GUARDED_BY(mutex_);
};

}  // namespace meridian::probe

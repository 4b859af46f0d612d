#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "edge/purge/purge_index.h"
#include "edge/sites/site_table.h"
#include "lib/base/result.h"

namespace meridian::edge {

// Detects changes in how a site builds its cache keys: its hosts and query normalization, called its key
// scheme. A URL or prefix purge from before a change may have used other keys and missed cached responses. So
// this class records the sequence number of the last purge before each change, and older responses must be
// invalidated.
//
// Persisted in a file, because the journal and the SSD tier also survive restarts. Main thread only.
class CacheKeySchemeHistory {
 public:
  // An empty path disables saving. If the file is missing or unreadable, the sites' previous key schemes are
  // unknown.
  explicit CacheKeySchemeHistory(std::string file);

  // Records how each site of a new table builds its cache keys. `newest` is the sequence number of the last
  // purge applied under the previous table.
  //
  // For each site whose hosts, name or query rules have changed, returns the sequence number of the last
  // purge before the change. Purges up to that number may have missed the site's cached responses.
  std::vector<SitePurgeCutoff> update_key_schemes(const SiteTable& table, std::uint64_t newest);
  // Saves the current key schemes to the file.
  [[nodiscard]] Result<void> save();

 private:
  struct KeyScheme {
    std::uint64_t digest = 0;
    std::uint64_t until = 0;
    bool operator==(const KeyScheme&) const = default;
  };
  void load_from_file();

  const std::string file_;
  std::map<std::uint32_t, KeyScheme> schemes_;  // keyed by site id
  bool is_saved_ = false;
};

}  // namespace meridian::edge

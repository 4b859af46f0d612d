#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "edge/purge/purge_index.h"
#include "edge/sites/site_table.h"
#include "lib/base/result.h"

namespace meridian::edge {

// How each site names stored responses (its hosts, its changes to queries), and the last purge before that
// changed: URL and prefix purges up to that one may have used other names. Kept in a file, because the
// journal and the SSD tier also outlive the process. On the main thread.
class KeySchemeHistory {
 public:
  // With an empty path nothing is saved. If the file is missing or cannot be read, the sites' earlier naming
  // is unknown.
  explicit KeySchemeHistory(std::string file);

  // Takes another table; `newest`: the last purge under the previous one. Returns for each site the last
  // purge, if any, that may have missed its stored responses: URL purges while the site named URLs
  // differently, and tag or site purges while a host belonged to another site or the site had another name.
  std::vector<SitePurgeCutoff> apply_site_table(const SiteTable& table, std::uint64_t newest);
  // Saves the names of the last table to the file.
  [[nodiscard]] Result<void> save();

 private:
  struct KeyScheme {
    std::uint64_t digest = 0;
    std::uint64_t until = 0;
    bool operator==(const KeyScheme&) const = default;
  };
  void read();

  const std::string file_;
  std::map<std::uint32_t, KeyScheme> schemes_;  // by the site's id
  bool is_saved_ = false;
};

}  // namespace meridian::edge

#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "config/load/parsed_site_list.h"
#include "config/schema/edge_config.h"
#include "lib/base/mutex.h"

namespace meridian::config {

// Keeps the parsed sites of the last two configurations, so that the next one needs the YAML parser only for
// the sites whose text has changed (config/load/incremental_site_reader.h). Thread-safe.
class SiteParseCache {
 public:
  struct IncludedFile {
    std::string text;
    std::vector<std::shared_ptr<const ParsedSite>> sites;
  };
  // The sites of one configuration.
  struct Generation {
    // Returns true if the same text means the same site in both generations.
    bool has_same_context(const Generation& other) const;

    std::uint64_t text_hash = 0;
    bool is_fleet = false;
    bool is_flow = false;
    std::string folder;
    std::optional<SiteConfig> default_site;
    // Keyed by a hash of the site's text and, if it has aliases, of the anchors before it.
    std::unordered_map<std::uint64_t, std::shared_ptr<const ParsedSite>> sites;
    // Keyed by a hash of the file's text and folder.
    std::unordered_map<std::uint64_t, std::shared_ptr<const IncludedFile>> files;
  };
  using Generations = std::vector<std::shared_ptr<const Generation>>;  // members may be nullptr
  struct Pin;

  // Configurations with fewer sites bypass the cache, because they are parsed in a few milliseconds.
  static constexpr std::size_t kDefaultMinSites = 32;

  std::size_t min_sites() const { return min_sites_.load(std::memory_order_relaxed); }
  // For tests, which compare the results with and without the cache.
  void set_min_sites(std::size_t sites) { min_sites_.store(sites, std::memory_order_relaxed); }
  // Call this before loading `text`. Its sites then stay cached exactly as long as the result exists,
  // whatever their number, and clear() keeps them.
  std::shared_ptr<const Pin> pin(std::string_view text) EXCLUDES(mutex_);
  bool is_pinned(std::string_view text) const EXCLUDES(mutex_);
  // Returns the generations that have the same context as `next`.
  Generations generations_like(const Generation& next) const EXCLUDES(mutex_);
  // Replaces the older generation, unless the new one is pinned. `parsed` of the new one's sites were not in
  // the cache.
  void add_generation(std::shared_ptr<const Generation> generation, std::size_t parsed) EXCLUDES(mutex_);
  void clear() EXCLUDES(mutex_);
  // Returns the sum of `parsed` over all generations.
  std::size_t parsed_site_count() const { return parsed_sites_.load(std::memory_order_relaxed); }

 private:
  std::atomic<std::size_t> min_sites_{kDefaultMinSites};
  std::atomic<std::size_t> parsed_sites_{0};
  // Guards the members below and the pins. Held to copy or replace the pointers.
  mutable Mutex mutex_;
  std::array<std::shared_ptr<const Generation>, 2> generations_ GUARDED_BY(mutex_);  // newest first
  std::unordered_map<std::uint64_t, std::weak_ptr<Pin>> pins_ GUARDED_BY(mutex_);    // by the text's hash
};

// Returns the cache of the loaders in this process. It changes their cost, but never their results.
SiteParseCache& process_site_parse_cache();

}  // namespace meridian::config

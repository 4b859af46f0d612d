#include "config/load/site_parse_cache.h"

#include <utility>

#include "config/schema/site_equality.h"

namespace meridian::config {

bool SiteParseCache::Generation::has_same_context(const Generation& other) const {
  if (is_fleet != other.is_fleet || is_flow != other.is_flow || folder != other.folder) return false;
  return default_site && other.default_site ? is_same_site(*default_site, *other.default_site)
                                            : !default_site && !other.default_site;
}

SiteParseCache::Generations SiteParseCache::generations_like(const Generation& next) const {
  Generations known;
  {
    const MutexLock lock(mutex_);
    known = generations_;
  }
  for (auto& each : known) {
    if (each != nullptr && !each->has_same_context(next)) each = nullptr;
  }
  return known;
}

void SiteParseCache::add_generation(std::shared_ptr<const Generation> generation, std::size_t parsed) {
  parsed_sites_.fetch_add(parsed, std::memory_order_relaxed);
  const MutexLock lock(mutex_);
  generations_[0].swap(generations_[1]);
  generations_[0].swap(generation);  // so that the oldest one is destroyed after the lock is released
}

void SiteParseCache::clear() {
  Generations removed;  // destroyed after the lock is released
  const MutexLock lock(mutex_);
  removed.swap(generations_);
}

SiteParseCache& process_site_parse_cache() {
  static SiteParseCache cache;
  return cache;
}

}  // namespace meridian::config

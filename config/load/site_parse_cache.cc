#include "config/load/site_parse_cache.h"

#include <utility>

#include "config/schema/site_equality.h"
#include "lib/base/hash.h"

namespace meridian::config {

bool SiteParseCache::Generation::has_same_context(const Generation& other) const {
  if (is_fleet != other.is_fleet || is_flow != other.is_flow || folder != other.folder) return false;
  return default_site && other.default_site ? is_same_site(*default_site, *other.default_site)
                                            : !default_site && !other.default_site;
}

struct SiteParseCache::Pin {
  std::shared_ptr<const Generation> generation;
};

std::shared_ptr<const SiteParseCache::Pin> SiteParseCache::pin(std::string_view text) {
  const std::uint64_t hash = hash_bytes(text);
  const MutexLock lock(mutex_);
  std::erase_if(pins_, [](const auto& each) { return each.second.expired(); });
  std::shared_ptr<Pin> held = pins_[hash].lock();
  if (held == nullptr) pins_[hash] = held = std::make_shared<Pin>();
  return held;
}

bool SiteParseCache::is_pinned(std::string_view text) const {
  const std::uint64_t hash = hash_bytes(text);
  const MutexLock lock(mutex_);
  const auto found = pins_.find(hash);
  return found != pins_.end() && !found->second.expired();
}

SiteParseCache::Generations SiteParseCache::generations_like(const Generation& next) const {
  Generations known;
  {
    const MutexLock lock(mutex_);
    known.assign(generations_.begin(), generations_.end());
    for (const auto& each : pins_) {
      if (const auto held = each.second.lock()) known.push_back(held->generation);
    }
  }
  for (auto& each : known) {
    if (each != nullptr && !each->has_same_context(next)) each = nullptr;
  }
  return known;
}

void SiteParseCache::add_generation(std::shared_ptr<const Generation> generation, std::size_t parsed) {
  parsed_sites_.fetch_add(parsed, std::memory_order_relaxed);
  const MutexLock lock(mutex_);
  if (const auto found = pins_.find(generation->text_hash); found != pins_.end()) {
    if (const auto held = found->second.lock()) return held->generation.swap(generation);
  }
  generations_[0].swap(generations_[1]);
  generations_[0].swap(generation);  // so that the oldest one is destroyed after the lock is released
}

void SiteParseCache::clear() {
  decltype(generations_) removed;  // destroyed after the lock is released
  const MutexLock lock(mutex_);
  removed.swap(generations_);
}

SiteParseCache& process_site_parse_cache() {
  static SiteParseCache cache;
  return cache;
}

}  // namespace meridian::config

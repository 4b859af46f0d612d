#pragma once

#include <cstdint>
#include <string_view>

#include "edge/purge/purge_index.h"
#include "edge/tiers/ram_tier.h"

namespace meridian::edge {

class ColdTiers;

// Checks an object against later purges, given its primary cache key and that key's hash.
PurgeCheckResult check_purges(const PurgeIndex& purges, const ObjectMeta& meta, std::string_view head,
                              std::string_view primary, std::uint64_t primary_hash);
// Checks an object against later purges. An object that passes is marked, and is not checked again until the
// purge index changes.
inline PurgeCheckResult check_purges(const PurgeIndex& purges, const Object& object, std::string_view primary,
                                     std::uint64_t primary_hash) {
  const std::uint64_t changes = purges.index_version();
  if (object.purge_index_version_checked() == changes) return {};
  const PurgeCheckResult purge_result =
      check_purges(purges, object.meta(), object.head(), primary, primary_hash);
  if (purge_result.is_unpurged()) object.set_purge_index_version_checked(changes);
  return purge_result;
}
// Checks any stored object (response, variant, partial response, marker or slice) against later purges,
// deriving the primary key from `key`.
PurgeCheckResult check_purges(const PurgeIndex& purges, std::string_view key, const ObjectMeta& meta,
                              std::string_view head);
inline PurgeCheckResult check_purges(const PurgeIndex& purges, const Object& object) {
  return check_purges(purges, object.key(), object.meta(), object.head());
}

// Removes a hard-purged object from RAM, and its SSD copy, which is never newer. Leaves memcached alone,
// which may hold a newer copy.
void remove_purged(RamTier& ram, ColdTiers* cold, PurgeIndex& purges, const Object& object,
                   const PurgeCheckResult& purge_result);

}  // namespace meridian::edge

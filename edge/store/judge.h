#pragma once

#include <cstdint>
#include <string_view>

#include "edge/purge/purge_index.h"
#include "edge/tiers/ram_tier.h"

// Judges stored objects by the purges that came after them. Any thread.
namespace meridian::edge {

class ColdTiers;

// For an object whose primary key, and that key's hash, are known already.
PurgeCheckResult check_purges(const PurgeIndex& purges, const ObjectMeta& meta, std::string_view head,
                              std::string_view primary, std::uint64_t primary_hash);
// An object that was found alive is marked, and is not checked again until the purges have changed.
inline PurgeCheckResult check_purges(const PurgeIndex& purges, const Object& object, std::string_view primary,
                                     std::uint64_t primary_hash) {
  const std::uint64_t changes = purges.change_count();
  if (object.purge_check_stamp() == changes) return {};
  const PurgeCheckResult purge_result =
      check_purges(purges, object.meta(), object.head(), primary, primary_hash);
  if (purge_result.is_unpurged()) object.set_purge_check_stamp(changes);
  return purge_result;
}
// By its own key: a response, a variant, a part, a marker, or a slice.
PurgeCheckResult check_purges(const PurgeIndex& purges, std::string_view key, const ObjectMeta& meta,
                              std::string_view head);
inline PurgeCheckResult check_purges(const PurgeIndex& purges, const Object& object) {
  return check_purges(purges, object.key(), object.meta(), object.head());
}

// Removes a dead object from RAM, and the SSD copy of its key, which is never newer. The region's memcached
// may have a newer one.
void remove_purged(RamTier& ram, ColdTiers* cold, PurgeIndex& purges, const Object& object,
                   const PurgeCheckResult& purge_result);

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <string_view>

#include "edge/purge/purge_index.h"
#include "edge/tiers/ram_tier.h"

// Judges stored objects by the purges that came after them. Any thread.
namespace meridian::edge {

class ColdTiers;

// For an object whose primary key, and that key's hash, are known already.
Judged judge(const PurgeIndex& purges, const ObjectMeta& meta, std::string_view head,
             std::string_view primary, std::uint64_t primary_hash);
// An object that was found alive is marked, and is not checked again until the purges have changed.
inline Judged judge(const PurgeIndex& purges, const Object& object, std::string_view primary,
                    std::uint64_t primary_hash) {
  const std::uint64_t changes = purges.changes();
  if (object.note() == changes) return {};
  const Judged judged = judge(purges, object.meta(), object.head(), primary, primary_hash);
  if (judged.alive()) object.set_note(changes);
  return judged;
}
// By its own key: a response, a variant, a part, a marker, or a slice.
Judged judge(const PurgeIndex& purges, std::string_view key, const ObjectMeta& meta, std::string_view head);
inline Judged judge(const PurgeIndex& purges, const Object& object) {
  return judge(purges, object.key(), object.meta(), object.head());
}

// Removes a dead object from RAM, and the SSD copy of its key, which is never newer. The region's memcached
// may have a newer one.
void drop_dead(RamTier& ram, ColdTiers* cold, PurgeIndex& purges, const Object& object, const Judged& judged);

}  // namespace meridian::edge

#include "edge/tiers/hot_object_table.h"

#include <utility>

namespace meridian {

HotObjectTable::HotObjectTable(RamTier& ram) : ram_(ram), hits_(ram.add_hit_counter()) {
  spare_aliases_.reserve(kSets * kWays);
  sweep();
}

Ref<const Object> HotObjectTable::find(std::uint64_t hash, std::string_view key) {
  Set& set = sets_[hash % kSets];
  const auto fingerprint = static_cast<std::uint32_t>(hash >> 32U);
  for (Entry& entry : set.entries) {
    if (entry.fingerprint != fingerprint || !entry.alias || entry.alias->key() != key) continue;
    if (!entry.alias->is_hot_in_ram()) {
      release(entry);
      break;
    }
    if (entry.recent_hits < UINT16_MAX) ++entry.recent_hits;
    entry.idle_sweeps = 0;
    hits_.increment();
    return entry.alias;
  }
  Ref<const Object> object = ram_.find(hash, key);
  if (!object || !object->is_hot_in_ram()) return object;
  if (Entry* const entry = admit(set); entry != nullptr && !spare_aliases_.empty()) {
    *entry = {std::move(spare_aliases_.back()), fingerprint};
    spare_aliases_.pop_back();
    entry->alias->bind_alias(object);
  }
  return object;
}

HotObjectTable::Entry* HotObjectTable::admit(Set& set) {
  Entry* coldest = set.entries.data();
  for (Entry& entry : set.entries) {
    if (!entry.alias) return &entry;
    if (entry.recent_hits < coldest->recent_hits) coldest = &entry;
  }
  if (++candidates_ % kCandidatesPerReplacement != 0) return nullptr;
  release(*coldest);
  return coldest;
}

void HotObjectTable::release(Entry& entry) {
  Ref<Object> alias = std::exchange(entry, {}).alias;
  // An alias that is still in use is freed by its last user. The next sweep allocates its replacement.
  if (!alias->has_one_ref()) return;
  alias->bind_alias({});
  spare_aliases_.push_back(std::move(alias));
}

void HotObjectTable::sweep() {
  std::size_t empty_entries = 0;
  for (Set& set : sets_) {
    for (Entry& entry : set.entries) {
      if (entry.alias && (++entry.idle_sweeps > kMaxIdleSweeps || !entry.alias->is_hot_in_ram()))
        release(entry);
      entry.recent_hits /= 2;
      if (!entry.alias) ++empty_entries;
    }
  }
  while (spare_aliases_.size() < empty_entries) spare_aliases_.push_back(Object::make_unbound_alias());
}

}  // namespace meridian

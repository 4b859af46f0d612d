#include "edge/purge/purge_table.h"

#include <algorithm>
#include <bit>

namespace meridian::edge {
namespace {

constexpr std::size_t kMinSlots = 1024;
// Table slots per 64-bit word of the Bloom filter. Gives at least 32 bits per record, for a false positive
// rate of at most 1 in 256.
constexpr std::size_t kSlotsPerFilterWord = 4;

void clear(std::atomic<std::uint64_t>* words, std::size_t count) {
  for (std::size_t i = 0; i < count; ++i) words[i].store(0, std::memory_order_release);
}

}  // namespace

PurgeTable::Slots::Slots(std::size_t count)
    : mask(count - 1),
      name_mask(count / kSlotsPerFilterWord - 1),
      names(std::make_unique<Word[]>(name_mask + 1)),
      keys(std::make_unique<Word[]>(count)),
      values(std::make_unique<Value[]>(count)) {}

PurgeTable::PurgeTable() {
  all_.push_back(std::make_unique<Slots>(kMinSlots));
  writer_slots_ = all_.back().get();
  current_.store(writer_slots_, std::memory_order_release);
}

std::size_t PurgeTable::find_slot(const Slots& slots, Key key) {
  std::size_t i = home_slot(key, slots);
  for (;; i = (i + 1) & slots.mask) {
    const Key held = slots.keys[i].load(std::memory_order_relaxed);
    if (held == 0 || held == key) return i;
  }
}

void PurgeTable::add_to_filter(Slots& slots, std::uint64_t hash) {
  const std::uint64_t bits = std::uint64_t{1} << ((hash >> 1U) % 64) | std::uint64_t{1}
                                                                           << ((hash >> 26U) % 64);
  slots.names[(hash >> 7U) & slots.name_mask].fetch_or(bits, std::memory_order_release);
}

// Stores the value, then the key, then the filter bits. A reader that sees the filter bits thus also sees the
// key, and one that sees the key also sees the value.
void PurgeTable::store_record_in_slot(Slots& slots, std::size_t slot, Key key, const RecordValue& words) {
  Value& value = slots.values[slot];
  value.c.store(words.site_and_time, std::memory_order_release);
  value.b.store(words.soft_seq, std::memory_order_release);
  value.a.store(words.hard_seq, std::memory_order_release);
  slots.keys[slot].store(key, std::memory_order_release);
  add_to_filter(slots, key);
}

void PurgeTable::upsert_record(Key key, const std::function<void(RecordValue&)>& change) {
  std::size_t slot = find_slot(*writer_slots_, key);
  const bool is_new = writer_slots_->keys[slot].load(std::memory_order_relaxed) == 0;
  if (is_new && 2 * (size() + 1) > writer_slots_->mask + 1) {
    rebuild(2 * (writer_slots_->mask + 1), [](const RecordValue&) { return true; });
    slot = find_slot(*writer_slots_, key);
  }
  RecordValue words = is_new ? RecordValue() : load_value(writer_slots_->values[slot]);
  change(words);
  store_record_in_slot(*writer_slots_, slot, key, words);
  if (is_new) size_.fetch_add(1, std::memory_order_relaxed);
}

void PurgeTable::retain_if(const std::function<bool(const RecordValue&)>& keep) {
  std::size_t kept = 0;
  for_each([&](const RecordValue& words) { kept += keep(words) ? 1 : 0; });
  if (kept == size()) return;
  // Size the table so that the number of entries can double before it has to grow.
  rebuild(std::max(kMinSlots, std::bit_ceil(4 * kept)), keep);
}

void PurgeTable::for_each(const std::function<void(const RecordValue&)>& visit) const {
  for (std::size_t i = 0; i <= writer_slots_->mask; ++i) {
    if (writer_slots_->keys[i].load(std::memory_order_relaxed) != 0)
      visit(load_value(writer_slots_->values[i]));
  }
}

void PurgeTable::rebuild(std::size_t slots, const std::function<bool(const RecordValue&)>& keep) {
  const auto spare = std::find_if(all_.begin(), all_.end(), [&](const std::unique_ptr<Slots>& each) {
    return each.get() != writer_slots_ && each->mask == slots - 1;
  });
  const bool has_spare = spare != all_.end();
  if (!has_spare) all_.push_back(std::make_unique<Slots>(slots));
  Slots& to = has_spare ? **spare : *all_.back();
  // A slow reader may still use `to`, which is about to be overwritten. Incrementing `builds_` makes it
  // repeat its lookup.
  builds_.fetch_add(1, std::memory_order_acq_rel);
  clear(to.names.get(), to.name_mask + 1);
  clear(to.keys.get(), to.mask + 1);
  std::size_t count = 0;
  for (std::size_t i = 0; i <= writer_slots_->mask; ++i) {
    const Key key = writer_slots_->keys[i].load(std::memory_order_relaxed);
    if (key == 0) continue;
    const RecordValue words = load_value(writer_slots_->values[i]);
    if (!keep(words)) continue;
    store_record_in_slot(to, find_slot(to, key), key, words);
    ++count;
  }
  writer_slots_ = &to;
  size_.store(count, std::memory_order_relaxed);
  current_.store(writer_slots_, std::memory_order_release);
}

std::size_t PurgeTable::footprint_bytes() const {
  std::size_t bytes = 0;
  for (const auto& slots : all_)
    bytes += (slots->mask + 1) * (sizeof(Word) + sizeof(Value)) + (slots->name_mask + 1) * sizeof(Word);
  return bytes;
}

}  // namespace meridian::edge

#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

namespace meridian::edge {

// A hash table of purge records for one writer and any number of readers. Readers take no lock, write nothing
// and allocate nothing. Uses open addressing and is at most half full.
//
// Most lookups miss, so a Bloom filter is checked first, by reading one word. It sets two bits per purged
// URL, tag or other target, and is small enough to stay in the CPU caches.
//
// To grow or evict, the writer builds another table and swaps it in. The previous table is reused for the
// next rebuild, and is never freed while this object lives. A reader that still uses it sees a counter change
// and retries.
class PurgeTable {
 public:
  // The hash table key of a record. The upper 32 bits select the slot. The lower 32 bits index the Bloom
  // filter; they depend only on the hash of the purged URL, tag or other target.
  using Key = std::uint64_t;
  struct RecordValue {
    std::uint64_t hard_seq = 0;
    std::uint64_t soft_seq = 0;
    std::uint64_t site_and_time = 0;
  };

 private:
  using Word = std::atomic<std::uint64_t>;
  struct Value {
    Word a{0}, b{0}, c{0};
  };
  struct Slots {
    explicit Slots(std::size_t count);
    const std::size_t mask;
    const std::size_t name_mask;
    const std::unique_ptr<Word[]> names;  // Bloom filter with two bits per purge target
    const std::unique_ptr<Word[]> keys;   // 0 marks an empty slot
    const std::unique_ptr<Value[]> values;
  };

 public:
  PurgeTable();
  PurgeTable(const PurgeTable&) = delete;
  PurgeTable& operator=(const PurgeTable&) = delete;

  // A reader's view of the table for one lookup. Usable on any thread.
  class View {
   public:
    explicit View(const Slots& slots)
        : names_(slots.names.get()), name_mask_(slots.name_mask), slots_(&slots) {}
    // Checks the Bloom filter. Returns false if no purged URL, tag or other target has this hash. Ignores the
    // lowest bit of `hash`, which for a tag only tells whether it came from Surrogate-Key or Cache-Tag.
    bool may_contain(std::uint64_t hash) const {
      const std::uint64_t word = names_[(hash >> 7U) & name_mask_].load(std::memory_order_acquire);
      return has_bit(word, hash >> 1U) && has_bit(word, hash >> 26U);
    }
    // Returns false if the key is missing. The read is not atomic: during a concurrent update, `to` may get
    // some fields from the old value and some from the new.
    bool find(Key key, RecordValue& to) const {
      for (std::size_t i = home_slot(key, *slots_);; i = (i + 1) & slots_->mask) {
        const Key held = slots_->keys[i].load(std::memory_order_acquire);
        if (held == 0) return false;
        if (held == key) return to = load_value(slots_->values[i]), true;
      }
    }

   private:
    static bool has_bit(std::uint64_t word, std::uint64_t at) { return (word >> (at % 64) & 1U) != 0; }

    const Word* names_;
    std::size_t name_mask_;
    const Slots* slots_;
  };
  // Calls `visit` with a view of the table and returns its result. Retries if the table was rebuilt
  // meanwhile.
  template <class Look>
  auto with_consistent_view(const Look& visit) const {
    for (;;) {
      const std::uint64_t builds = builds_.load(std::memory_order_acquire);
      const auto seen = visit(View(*current_.load(std::memory_order_acquire)));
      if (builds_.load(std::memory_order_acquire) == builds) return seen;
    }
  }

  // Calls `change` to edit the key's value, which is all zero for a new key. `key` must not be 0. For the
  // writer thread only.
  void upsert_record(Key key, const std::function<void(RecordValue&)>& change);
  // Drops the entries for which `keep` returns false.
  void retain_if(const std::function<bool(const RecordValue&)>& keep);
  void for_each(const std::function<void(const RecordValue&)>& visit) const;
  std::size_t size() const { return size_.load(std::memory_order_relaxed); }
  std::size_t footprint_bytes() const;

 private:
  static std::size_t home_slot(Key key, const Slots& slots) { return (key >> 32U) & slots.mask; }
  static RecordValue load_value(const Value& value) {
    return {value.a.load(std::memory_order_acquire), value.b.load(std::memory_order_acquire),
            value.c.load(std::memory_order_acquire)};
  }
  // Returns the slot of the key, or the empty slot in which it belongs.
  static std::size_t find_slot(const Slots& slots, Key key);
  // Adds a hash to the Bloom filter that View::may_contain() reads.
  static void add_to_filter(Slots& slots, std::uint64_t hash);
  static void store_record_in_slot(Slots& slots, std::size_t slot, Key key, const RecordValue& words);
  void rebuild(std::size_t slots, const std::function<bool(const RecordValue&)>& keep);

  std::atomic<const Slots*> current_;
  std::atomic<std::uint64_t> builds_{0};
  std::atomic<std::size_t> size_{0};
  std::vector<std::unique_ptr<Slots>> all_;
  Slots* writer_slots_;  // the writer's pointer to the current table
};

}  // namespace meridian::edge

#pragma once

#include <atomic>
#include <cstdint>
#include <span>
#include <string_view>

#include "lib/base/bytes.h"

namespace meridian {

// The metadata of an object in a tier, besides its key and bytes. Plain data, written unchanged to disk and
// to memcached. The layer above interprets the numbers (freshness, status).
struct ObjectMeta {
  std::uint64_t fill_seq =
      0;  // applied_seq of the edge that asked the origin, at the time it asked; never changed
  std::int64_t response_time_s = 0;      // when the response came, wall clock
  std::uint32_t initial_age_s = 0;       // corrected_initial_age of RFC 9111 section 4.2.3
  std::uint32_t lifetime_s = 0;          // freshness lifetime
  std::uint32_t stale_revalidate_s = 0;  // stale-while-revalidate
  std::uint32_t stale_error_s = 0;       // stale-if-error
  std::uint16_t status = 0;
  std::uint16_t flags = 0;  // the layer above defines them
  std::uint32_t site = 0;   // which site it belongs to
  bool operator==(const ObjectMeta&) const = default;
};
static_assert(sizeof(ObjectMeta) == 40);

// A stored object: key, metadata, head and body, immutable once made and safe to share between threads. Key,
// head and a small body are in one allocation, after 72 bytes of header. A large body is a list of slices of
// the blocks that the fill has read; the list is in the allocation too.
class Object final : public RefCounted {
 public:
  // Bodies up to this size are stored in the object's own allocation. Larger ones are stored in pages that a
  // socket can take without a copy (lib/base/page_file.h).
  static constexpr std::size_t kInlineBody = 32 * 1024;
  // The longest key. With a longer key, or a longer head, the functions below return an empty Ref.
  static constexpr std::size_t kMaxKey = 65535;
  static constexpr std::size_t kMaxHead = 16 * 1024 * 1024;

  // Makes an object from a body that a fill has read: up to kInlineBody it is copied into one exact
  // allocation; above that, blocks that the body fills well are kept as they are and the rest is copied
  // together.
  static Ref<Object> from_fill(std::string_view key, const ObjectMeta& meta, std::string_view head,
                               std::span<const SharedBytes> body);
  // One allocation holds all bytes.
  static Ref<Object> make(std::string_view key, const ObjectMeta& meta, std::string_view head,
                          std::span<const SharedBytes> body);
  // The body stays in the given slices, each keeping its whole block alive.
  static Ref<Object> make_large(std::string_view key, const ObjectMeta& meta, std::string_view head,
                                std::span<const SharedBytes> body);

  // Makes an object whose body is stored elsewhere, in a tier that returns it piece by piece; `body` refers
  // to it. Key, head and metadata are stored here, so that the object can be checked, revalidated and kept in
  // RAM like any other.
  static Ref<Object> make_detached(std::string_view key, const ObjectMeta& meta, std::string_view head,
                                   std::uint64_t body_size, Ref<const RefCounted> body);

  std::string_view key() const { return {key_and_head_data(), key_size()}; }
  std::string_view head() const { return {key_and_head_data() + key_size(), head_size()}; }
  std::uint64_t key_hash() const;
  const ObjectMeta& meta() const { return meta_; }
  std::uint64_t body_size() const { return packed_ >> kBodyShift; }
  // The reference to a body that is stored elsewhere; nullptr if the body is here.
  const RefCounted* detached_body() const;
  // The body's pieces in order (none of a detached body); exactly one for an inline body, even when it is
  // empty. A piece keeps its bytes alive.
  std::size_t piece_count() const {
    return !is_large() ? 1 : detached_body() != nullptr ? 0 : large_body_header().count;
  }
  SharedBytes piece(std::size_t index) const;
  // The inline body without touching the count (valid while the caller holds the object); empty for a large
  // one.
  std::string_view inline_body() const;
  // The same key and body under a new head and metadata (after a 304); a large body is shared, an inline one
  // copied.
  Ref<Object> with_new_head(const ObjectMeta& meta, std::string_view head) const;
  // Marks that a cold tier also has the object, so that it need not be written there again. Any thread.
  void mark_cold_copy() const { head_and_copy_.fetch_or(kColdCopyBit, std::memory_order_relaxed); }
  // The cold tier's copy is out of date.
  void clear_cold_copy() const { head_and_copy_.fetch_and(~kColdCopyBit, std::memory_order_relaxed); }
  bool has_cold_copy() const { return (head_and_copy_.load(std::memory_order_relaxed) & kColdCopyBit) != 0; }
  // Marks a copy of an object that another edge owns: cold tiers do not store it. Call this before the object
  // is shared.
  void mark_hot_copy() { packed_ |= kHotCopyBit; }
  bool is_hot_copy() const { return (packed_ & kHotCopyBit) != 0; }
  // A number that the code which checks objects may attach to this one, from any thread. The number is kept
  // only in memory; 0 at first.
  std::uint64_t purge_check_stamp() const { return purge_check_stamp_.load(std::memory_order_relaxed); }
  void set_purge_check_stamp(std::uint64_t note) const {
    purge_check_stamp_.store(note, std::memory_order_relaxed);
  }
  // The size of the object's allocation and of those that its slices keep alive, each counted once.
  std::size_t footprint_bytes() const noexcept override;

 private:
  // The part of a large object between the header and the key; the slices follow.
  struct LargeBodyHeader {
    std::size_t count;
    std::size_t block_bytes;
  };
  static constexpr unsigned kBodyShift = 19;
  static constexpr std::uint64_t kHotCopyBit = 1U << 18U;
  static constexpr unsigned kHeadShift = 1;
  static constexpr std::uint32_t kColdCopyBit = 1;
  static constexpr std::uint64_t kLargeBit = 1U << 16U;

  Object(std::string_view key, const ObjectMeta& meta, std::size_t head_size, std::uint64_t body_size,
         bool large)
      : head_and_copy_(static_cast<std::uint32_t>(head_size) << kHeadShift),
        packed_(body_size << kBodyShift | (large ? kLargeBit : 0) | key.size()),
        meta_(meta) {}
  ~Object() override = default;
  void destroy() const noexcept override;

  std::size_t key_size() const { return packed_ & kMaxKey; }
  std::size_t head_size() const { return head_and_copy_.load(std::memory_order_relaxed) >> kHeadShift; }
  bool is_large() const { return (packed_ & kLargeBit) != 0; }
  const LargeBodyHeader& large_body_header() const {
    return *reinterpret_cast<const LargeBodyHeader*>(this + 1);
  }
  const SharedBytes* body_buffers() const {
    return reinterpret_cast<const SharedBytes*>(&large_body_header() + 1);
  }
  const char* key_and_head_data() const {
    return is_large() ? reinterpret_cast<const char*>(body_buffers() + large_body_header().count)
                      : reinterpret_cast<const char*>(this + 1);
  }
  char* write_key_and_head(std::string_view key, std::string_view head);

  // Size of the head, has_cold_copy().
  mutable std::atomic<std::uint32_t> head_and_copy_;
  // Size of the body, is_hot_copy(), whether it is large, size of the key.
  std::uint64_t packed_;
  mutable std::atomic<std::uint64_t> purge_check_stamp_{0};
  ObjectMeta meta_;
};

// The hash of a key, the same in every tier and process.
std::uint64_t hash_of_key(std::string_view key);

}  // namespace meridian

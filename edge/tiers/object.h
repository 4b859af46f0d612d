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
  // Sequence number of the last purge that the fetching edge had applied when it sent the origin request.
  // Only later purges can invalidate the object. Never changes.
  std::uint64_t fill_seq = 0;
  std::int64_t response_time_s = 0;      // wall-clock time when the response arrived
  std::uint32_t initial_age_s = 0;       // corrected_initial_age of RFC 9111 section 4.2.3
  std::uint32_t lifetime_s = 0;          // freshness lifetime
  std::uint32_t stale_revalidate_s = 0;  // stale-while-revalidate window (RFC 5861)
  std::uint32_t stale_error_s = 0;       // stale-if-error window (RFC 5861)
  std::uint16_t status = 0;
  std::uint16_t flags = 0;  // bit flags defined by the store layer (ObjectFlag)
  std::uint32_t site = 0;   // id of the site that the object belongs to
  bool operator==(const ObjectMeta&) const = default;
};
static_assert(sizeof(ObjectMeta) == 40);

// A cached object: key, metadata, head and body. Immutable and safe to share between threads. Key, head and a
// small body follow a 72-byte header in one allocation. For a large body, that allocation holds a list of
// references to the blocks that the fill read.
//
// An alias is a header that reads like another object, its original, but has its own reference count. Each
// worker uses a hot object through its own alias, so that hits write no shared memory (hot_object_table.h).
class Object final : public RefCounted {
 public:
  // Bodies up to this size are stored in the object's own allocation. Larger ones are stored in pages that a
  // socket can take without a copy (lib/base/page_file.h).
  static constexpr std::size_t kInlineBody = 32 * 1024;
  // Maximum key length. The factory functions return an empty Ref if the key or the head is too long.
  static constexpr std::size_t kMaxKey = 65535;
  static constexpr std::size_t kMaxHead = 16 * 1024 * 1024;

  // Creates an object from a fetched body. A body up to kInlineBody is copied into one exact allocation. For
  // a larger body, well-filled blocks are shared and the rest is copied into new blocks.
  static Ref<Object> from_fetched_body(std::string_view key, const ObjectMeta& meta, std::string_view head,
                                       std::span<const SharedBytes> body);
  // Creates an object whose key, head and body share one allocation.
  static Ref<Object> make(std::string_view key, const ObjectMeta& meta, std::string_view head,
                          std::span<const SharedBytes> body);
  // Creates an object that references the given buffers without copying. Each reference keeps its whole block
  // alive.
  static Ref<Object> make_large(std::string_view key, const ObjectMeta& meta, std::string_view head,
                                std::span<const SharedBytes> body);

  // Creates an object that holds only the key, head and metadata; `body` refers to a body that another tier
  // returns piece by piece. Such an object can be checked, revalidated and cached in RAM like any other.
  static Ref<Object> make_with_detached_body(std::string_view key, const ObjectMeta& meta,
                                             std::string_view head, std::uint64_t body_size,
                                             Ref<const RefCounted> body);

  // Creates an alias that must not be read until bind_alias() has given it an original.
  static Ref<Object> make_unbound_alias();
  // Sets or releases the original of an alias. The caller must hold the only reference to the alias.
  void bind_alias(Ref<const Object> object);
  bool is_alias() const { return (packed_ & kAliasBit) != 0; }
  // Returns the original of an alias, or else this object. Its address is the identity of an object.
  const Object& original() const { return is_alias() ? *alias_target() : *this; }

  std::string_view key() const { return {key_and_head_data(), key_size()}; }
  std::string_view head() const { return {key_and_head_data() + key_size(), head_size()}; }
  std::uint64_t key_hash() const;
  const ObjectMeta& meta() const { return meta_; }
  std::uint64_t body_size() const { return packed_ >> kBodyShift; }
  // Returns the handle of a body stored in another tier, or nullptr if this object holds its body.
  const RefCounted* detached_body() const;
  // Returns the number of body pieces: 0 for a detached body, and exactly 1 for an inline body, even an empty
  // one. A piece keeps its bytes alive.
  std::size_t body_piece_count() const {
    return !is_large() ? 1 : detached_body() != nullptr ? 0 : large_body_header().count;
  }
  SharedBytes body_piece(std::size_t index) const;
  // Like body_piece(), but the piece may reference an alias. It must not become part of another object.
  SharedBytes transient_body_piece(std::size_t index) const;
  // Returns the inline body without taking a reference, so it is valid only while the caller holds the
  // object. Empty for a large body.
  std::string_view inline_body() const;
  // Returns a copy with a new head and metadata, as after a 304. A large body is shared; an inline body is
  // copied.
  Ref<Object> with_new_head(const ObjectMeta& meta, std::string_view head) const;
  // Records that SSD or memcached also has the object, so that it need not be written there again.
  // Thread-safe.
  void mark_stored_in_cold_tier() const {
    original().head_and_flags_.fetch_or(kColdCopyBit, std::memory_order_relaxed);
  }
  // Clears the cold-copy flag, because the cold tier's copy is out of date.
  void clear_stored_in_cold_tier() const {
    original().head_and_flags_.fetch_and(~kColdCopyBit, std::memory_order_relaxed);
  }
  bool is_stored_in_cold_tier() const {
    return (original().head_and_flags_.load(std::memory_order_relaxed) & kColdCopyBit) != 0;
  }
  // Returns true only while the RAM tier maps the key to this object and its hit count is saturated, so that
  // another lookup would change nothing. ObjectShard maintains the flag under its lock.
  bool is_hot_in_ram() const { return (original().head_and_flags_.load() & kHotInRamBit) != 0; }
  void set_hot_in_ram(bool is_hot) const {
    if (is_hot != is_hot_in_ram()) head_and_flags_.fetch_xor(kHotInRamBit);
  }
  // Marks the object as a local replica of a response that a peer edge owns. SSD and memcached do not store
  // replicas. Call this before other threads can see the object.
  void mark_as_peer_replica() { packed_ |= kHotCopyBit; }
  bool is_peer_replica() const { return (packed_ & kHotCopyBit) != 0; }
  // Returns PurgeIndex::index_version() as of the last purge check that this object passed. The check is
  // skipped until that count changes. Thread-safe, initially 0, and never persisted.
  std::uint64_t purge_index_version_checked() const {
    return purge_check_stamp_.load(std::memory_order_relaxed);
  }
  void set_purge_index_version_checked(std::uint64_t stamp) const {
    purge_check_stamp_.store(stamp, std::memory_order_relaxed);
  }
  // Returns the size of the object's allocation plus the blocks that it keeps alive, each counted once.
  std::size_t footprint_bytes() const noexcept override;
  FileLocation file_location(const char* data) const noexcept override;

 private:
  // Extra header of a large object, followed by its buffer references and then the key.
  struct LargeBodyHeader {
    std::size_t count;
    std::size_t block_bytes;
  };
  static constexpr unsigned kBodyShift = 19;
  static constexpr std::uint64_t kHotCopyBit = 1U << 18U;
  static constexpr unsigned kHeadShift = 2;
  static constexpr std::uint32_t kHotInRamBit = 2;
  static constexpr std::uint32_t kColdCopyBit = 1;
  static constexpr std::uint64_t kLargeBit = 1U << 16U;
  static constexpr std::uint64_t kAliasBit = 1U << 17U;

  Object(std::string_view key, const ObjectMeta& meta, std::size_t head_size, std::uint64_t body_size,
         bool large)
      : head_and_flags_(static_cast<std::uint32_t>(head_size) << kHeadShift),
        packed_(body_size << kBodyShift | (large ? kLargeBit : 0) | key.size()),
        meta_(meta) {}
  ~Object() override = default;
  void destroy() const noexcept override;

  std::size_t key_size() const { return packed_ & kMaxKey; }
  std::size_t head_size() const { return head_and_flags_.load(std::memory_order_relaxed) >> kHeadShift; }
  bool is_large() const { return (packed_ & kLargeBit) != 0; }
  // An alias owns one reference to its original. The pointer follows the header.
  const Object* alias_target() const { return *reinterpret_cast<const Object* const*>(this + 1); }
  const LargeBodyHeader& large_body_header() const {
    return *reinterpret_cast<const LargeBodyHeader*>(&original() + 1);
  }
  const SharedBytes* body_buffers() const {
    return reinterpret_cast<const SharedBytes*>(&large_body_header() + 1);
  }
  const char* key_and_head_data() const {
    return is_large() ? reinterpret_cast<const char*>(body_buffers() + large_body_header().count)
                      : reinterpret_cast<const char*>(&original() + 1);
  }
  char* write_key_and_head(std::string_view key, std::string_view head);

  // Bit field: the head size, and the is_hot_in_ram() and is_stored_in_cold_tier() flags.
  mutable std::atomic<std::uint32_t> head_and_flags_;
  // Bit field: the body size, the is_peer_replica(), is_alias() and is_large() flags, and the key size.
  std::uint64_t packed_;
  mutable std::atomic<std::uint64_t> purge_check_stamp_{0};
  ObjectMeta meta_;
};

// Returns the hash of a cache key, which is identical in every tier and process.
std::uint64_t hash_cache_key(std::string_view key);

}  // namespace meridian

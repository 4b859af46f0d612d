#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_set>

#include "edge/store/cold_tiers.h"
#include "edge/store/judge.h"
#include "edge/store/reuse_distance_filter.h"
#include "edge/store/slice_plan.h"
#include "edge/store/variant_lists.h"
#include "edge/tiers/memcached/memcached_tier.h"
#include "edge/tiers/ram_tier.h"
#include "edge/tiers/ssd/ssd_fill.h"
#include "edge/tiers/ssd/ssd_reader.h"
#include "lib/base/page_file.h"

namespace meridian::edge {

// The location of a stored body that is read piece by piece; see Object::make_detached().
class DetachedBody final : public RefCounted {
 public:
  static Ref<const DetachedBody> create(std::shared_ptr<const SsdChunkedObject> large, bool on_ssd = true) {
    return Ref<const DetachedBody>::adopt(new DetachedBody(std::move(large), on_ssd));
  }
  const SsdChunkedObject& ssd_object() const { return *large_; }
  // False: only slices in RAM exist of the body.
  bool on_ssd() const { return on_ssd_; }
  const std::shared_ptr<const SsdChunkedObject>& shared_ssd_object() const { return large_; }
  std::size_t footprint_bytes() const noexcept override;

 private:
  DetachedBody(std::shared_ptr<const SsdChunkedObject> large, bool on_ssd)
      : large_(std::move(large)), on_ssd_(on_ssd) {}
  ~DetachedBody() override = default;
  void destroy() const noexcept override { delete this; }
  const std::shared_ptr<const SsdChunkedObject> large_;
  const bool on_ssd_;
};

// All tiers as one worker uses them. RAM answers at once; the other tiers answer through recall(). A stored
// object goes to RAM, from there to SSD when it is evicted, and to memcached when it is hot and small. On the
// worker's loop.
class Store {
 public:
  // RAM alone.
  explicit Store(RamTier& ram, PurgeIndex* purges = nullptr) : ram_(ram), purges_(purges) {}
  Store(RamTier& ram, std::shared_ptr<PageFile> pages, ColdTiers& cold, EventLoop& loop, Resolver& resolver);
  // Looks for the SSD tier: when the loop begins, and when the tier has come. On the loop's own thread, as a
  // ring of io_uring belongs to the thread that made it.
  void attach_ssd_tier();

  // --- purges
  // Judges an object that was found under this primary key, which has this hash.
  PurgeCheckResult check_purges(const Object& object, std::string_view primary,
                                std::uint64_t primary_hash) const {
    return purges_ == nullptr ? PurgeCheckResult()
                              : edge::check_purges(*purges_, object, primary, primary_hash);
  }
  PurgeCheckResult check_purges(const Object& object) const {
    return purges_ == nullptr ? PurgeCheckResult() : edge::check_purges(*purges_, object);
  }
  // Removes an object that was found dead in RAM.
  void remove_purged(const Object& object, const PurgeCheckResult& judged);

  VariantListCache& variant_lists() { return variant_lists_; }

  // --- RAM
  Ref<const Object> find(std::uint64_t hash, std::string_view key) const { return ram_.find(hash, key); }
  // Whether RAM has anything under the key of this object.
  bool has_key_in_ram(const Object& object) const { return ram_.has(object.key_hash(), object.key()); }
  // Whether RAM has this very object.
  bool holds_instance(const Object& object) const { return ram_.holds_instance(object); }
  // Markers and lists of variants.
  void put(Ref<const Object> object) { ram_.put(std::move(object)); }
  // A response; see RamTier::put_if. Copies of its key in other tiers are out of date from then on.
  bool put_if(const Ref<const Object>& object, const std::function<bool()>& still_valid);
  // `stale` with a newer head, for replace(). Empty: the head is too large.
  Ref<Object> with_updated_head(const Object& stale, const ObjectMeta& meta, std::string_view head) const;
  // `fresh` was made of `stale`, which RAM may have had or a cold tier. The tiers that have it get the new
  // head too: at once where that is cheap or worth it, else when RAM has no room for it any more.
  void replace(const Object& stale, const Ref<const Object>& fresh, const std::function<bool()>& still_valid);
  std::uint64_t max_object_bytes() const { return ram_.max_object_bytes(); }
  // A hit in RAM.
  void record_hit(const Ref<const Object>& object) {
    if (memcached_) put_in_memcached_if_hot(object);
  }

  // --- what is too large for RAM goes to SSD as it comes
  // The largest body that any tier takes.
  std::uint64_t max_body_bytes() const;
  // Empty: SSD does not take it.
  std::unique_ptr<SsdFill> begin_ssd_fill(std::string_view key, const ObjectMeta& meta, std::string_view head,
                                          std::optional<std::uint64_t> length);
  // Call this when such a fill was committed: the copies of its key in RAM and memcached are older.
  void on_ssd_fill_committed(std::string_view key);

  // --- bodies on SSD: for an object with detached_body()
  static const DetachedBody& detached_body_of(const Object& object) {
    return *static_cast<const DetachedBody*>(object.detached_body());
  }
  static const SsdChunkedObject& ssd_object_of(const Object& object) {
    return detached_body_of(object).ssd_object();
  }
  // False: some of it is gone.
  bool has_body(const Object& object) const;
  // Whether the disk is so slow that a body on it would come late, if at all.
  bool is_disk_stalled() const { return ssd_ && ssd_->is_disk_stalled(); }
  // Reads the body's chunk with this number; on a busy disk the read waits its turn. Empty without data when
  // it cannot be had. Called once, perhaps inside.
  SsdReadHandle read_body(const SsdChunkedObject& large, std::uint64_t chunk, SsdReader::OnChunk done);
  // Counts a request for an object with a detached body. If the body is on SSD and fits in RAM, a second
  // request soon after the first copies the whole object to RAM.
  void record_detached_hit(const Ref<const Object>& object);

  // --- bodies that are filled slice by slice, in any order (edge/store/slice_plan.h)

  // Makes the head of a body of which no slice is stored yet, in place of `replaces`, which is what RAM has
  // now under this key, perhaps nothing. Returns an empty Ref if another object came first, or no tier has
  // room for slices of that size. The functions below take the object that this returns, or one like it.
  Ref<const Object> begin_sliced_object(std::string_view key, const ObjectMeta& meta, std::string_view head,
                                        std::uint64_t length, std::uint64_t slice_bytes,
                                        const Object* replaces, const std::function<bool()>& still_valid);
  // Whether the object was begun while SSD was not open, and would now be better stored there.
  bool belongs_on_ssd(const Object& object) const;
  // Stores the head of an object whose body is partly on SSD.
  void put_detached(const Ref<const Object>& object, const std::function<bool()>& still_valid) {
    if (object) ram_.put_if(object, still_valid);
  }
  // The slice that begins at this offset, as an object with the slice as its body, if RAM has it.
  Ref<const Object> find_slice(const Object& object, std::uint64_t begin);
  // Whether `wanted`, some bytes of the slice that begins at `begin`, need not be fetched.
  bool has_slice_range(const Object& object, std::uint64_t begin, const ByteSpan& wanted);
  // Whether SSD has the chunk with that byte.
  bool has_chunk_at(const Object& object, std::uint64_t at) const;
  // And whether it is worth reading now.
  bool may_read_chunk_at(const Object& object, std::uint64_t at) const;
  // To RAM, and from there to SSD when it is evicted; to SSD where it is too large for RAM.
  bool put_slice(const Object& object, std::uint64_t begin, const ObjectMeta& meta,
                 std::span<const SharedBytes> body, const std::function<bool()>& still_valid);
  // Removes an outdated object with all its slices. An object that has replaced it stays.
  void remove_sliced_object(const Object& object);

  // --- all tiers
  void remove(std::string_view key);
  // Removes the key from all tiers, unless RAM has another object by now, which is newer.
  void remove_if_current(const Object& object);
  // Notes that the resource with this primary key was invalidated. Call this before its objects are removed.
  void record_removal(std::uint64_t primary_hash, std::int64_t now_s) {
    if (cold_ != nullptr) cold_->removals().record_removal(primary_hash, now_s);
  }

  // Whether a response that came at that time was invalidated since.
  bool was_removed(std::uint64_t primary_hash, std::int64_t response_time_s) const {
    return cold_ != nullptr && cold_->removals().was_removed_since(primary_hash, response_time_s, false);
  }

  // Whether a stored object may be older than an invalidation of its resource, under whichever key.
  bool was_invalidated(const Object& object) const;

  // The time of the invalidation, if it was recent.
  std::optional<std::int64_t> removal_time_s(std::uint64_t primary_hash) const {
    return cold_ == nullptr ? std::nullopt : cold_->removals().removal_time_s(primary_hash);
  }

  // --- behind RAM
  bool has_cold_tier() const { return memcached_ != nullptr || ssd_ != nullptr; }
  // False: a recall would find nothing, so no request needs to wait for one.
  bool may_be_in_cold_tier(std::uint64_t hash) const {
    return memcached_ != nullptr || (ssd_ != nullptr && cold_->ssd()->may_have(hash));
  }
  // Takes the object that was found; one with has_cold_copy() comes from SSD. Called once, perhaps inside
  // recall(); not after the store is gone.
  using ColdLookupCallback = std::function<void(Ref<const Object>)>;
  void lookup_cold_tiers(std::uint64_t hash, std::string_view key, ColdLookupCallback done);
  // Puts an object of a cold tier into RAM if it is likely to be asked for again soon: any object from
  // memcached, and one that SSD serves twice in a short time. Returns the object to serve.
  Ref<const Object> promote_to_ram(Ref<const Object> object, const std::function<bool()>& still_valid);

 private:
  void remove_from_cold_tiers(std::string_view key);
  void freshen_cold_tiers(const Ref<const Object>& fresh, const std::function<bool()>& still_valid);
  void put_in_memcached_if_hot(const Ref<const Object>& object);
  void put_in_memcached(const Ref<const Object>& object);
  void lookup_memcached(std::string key, ColdLookupCallback done);
  void read_whole_from_ssd(std::shared_ptr<const SsdChunkedObject> large, ColdLookupCallback done);
  bool is_reused_soon(const Object& object);

  RamTier& ram_;
  PurgeIndex* purges_ = nullptr;
  std::shared_ptr<PageFile> pages_;
  ColdTiers* cold_ = nullptr;
  EventLoop* loop_ = nullptr;
  std::unique_ptr<SsdReader> ssd_;
  std::unique_ptr<MemcachedTier> memcached_;
  ReuseDistanceFilter ssd_reuse_filter_;  // objects that SSD has served
  VariantListCache variant_lists_;
  std::string slice_key_;                        // scratch
  std::unordered_set<std::uint64_t> promoting_;  // bodies that are on their way from SSD to RAM as a whole
};

}  // namespace meridian::edge

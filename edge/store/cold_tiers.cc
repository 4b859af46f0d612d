#include "edge/store/cold_tiers.h"

#include <charconv>
#include <utility>
#include <vector>

#include "edge/store/purge_check.h"
#include "edge/store/slice_plan.h"
#include "edge/store/stored_object.h"

namespace meridian::edge {

std::optional<SliceForSsd> prepare_slice_for_ssd(const SsdTier& ssd, const Object& slice) {
  SliceKey key;
  std::uint64_t length = 0;
  const std::string_view head = slice.head();
  if (!parse_slice_key(slice.key(), key) ||
      std::from_chars(head.data(), head.data() + head.size(), length).ec != std::errc()) {
    return std::nullopt;
  }
  // Skip the slice if SSD lacks the head of its response, for example after an invalidation. Lookups reach a
  // slice only through that head.
  const std::uint64_t hash = hash_cache_key(key.object);
  if (!ssd.may_contain(hash)) return std::nullopt;
  SliceForSsd found{
      {std::string(key.object), hash, key.fill_id, slice.meta(), std::string(), length, ssd.chunk_bytes()},
      key.begin,
      {}};
  // Check every chunk: the slice may have been refetched because one of its chunks was lost.
  bool is_there = true;
  for (std::uint64_t at = key.begin; at < key.begin + slice.body_size() && is_there;
       at += found.large.chunk_bytes)
    is_there = ssd.may_contain_chunk(found.large, at / found.large.chunk_bytes);
  if (is_there) return std::nullopt;
  for (std::size_t i = 0; i < slice.body_piece_count(); ++i) found.body.push_back(slice.body_piece(i));
  return found;
}

bool ColdTiers::set_ssd(std::unique_ptr<SsdTier> ssd) {
  for (;;) {
    std::vector<std::uint64_t> missed;
    {
      MutexLock lock(missed_mutex_);
      if (missed_too_many_) {
        missed_too_many_ = false;
        missed_.clear();
        return false;
      }
      missed.swap(missed_);
      // No queued removals remain, so set `ssd_` for other threads to see. Later removals then go directly to
      // the tier.
      if (missed.empty()) {
        owned_ssd_ = std::move(ssd);
        ssd_.store(owned_ssd_.get(), std::memory_order_release);
        return true;
      }
    }
    for (const std::uint64_t hash : missed) {
      if (ssd->may_contain(hash)) ssd->remove(hash);
    }
  }
}

void ColdTiers::remove_from_ssd(std::uint64_t hash) {
  if (!expects_ssd_) return;
  if (ssd() == nullptr) {
    MutexLock lock(missed_mutex_);
    if (ssd() == nullptr) {
      if (missed_.size() < kMaxMissedRemovals) {
        missed_.push_back(hash);
      } else {
        missed_too_many_ = true;
      }
      return;
    }
  }
  if (ssd()->may_contain(hash)) ssd()->remove(hash);
}

void ColdTiers::on_ram_eviction(const RamTier& ram, const RamTier::Evicted& evicted) {
  SsdTier* const ssd = this->ssd();
  const Object& object = *evicted.object;
  // Hit-for-miss markers live only for seconds, so they are not written to SSD.
  if (ssd == nullptr || is_hit_for_miss(object.meta())) return;
  if (object.is_peer_replica() || is_hard_purged(object)) return;
  if (is_slice(object.meta())) {
    const auto slice = prepare_slice_for_ssd(*ssd, object);
    if (slice)
      ssd->put_chunks_if_admitted(slice->large, slice->begin, slice->body, object.key_hash(), evicted.reused);
    return;
  }
  // The body is already on SSD; RAM held only the response head.
  if (object.detached_body() != nullptr) return;
  // The object was loaded from SSD and is still there.
  if (object.is_stored_in_cold_tier() && ssd->may_contain(object.key_hash())) return;
  SsdTier::PutOptions offer;
  offer.reused = evicted.reused;
  const std::uint64_t primary = primary_key_hash(object.key());
  const std::int64_t time_s = object.meta().response_time_s;
  // The object is superseded if it was invalidated or RAM now holds a newer object for its key.
  const auto is_superseded = [&] {
    return removals_.was_removed_since(primary, time_s, false) || is_hard_purged(object) ||
           ram.has_key(object.key_hash(), object.key());
  };
  offer.still_valid = [&] { return !is_superseded(); };
  // Check again after the write, because another thread may have invalidated or replaced the object
  // meanwhile. That thread records its change first and removes the SSD copy afterwards. So either it removes
  // this copy, or this check sees its change.
  if (ssd->put(evicted.object, offer) && is_superseded()) ssd->remove(object.key());
}

bool ColdTiers::is_hard_purged(const Object& object) const {
  return purges_ != nullptr && check_purges(*purges_, object).status == PurgeStatus::kHardPurged;
}

}  // namespace meridian::edge

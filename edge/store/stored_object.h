#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "edge/purge/purge_index.h"
#include "edge/store/stored_head.h"
#include "edge/tiers/object.h"
#include "lib/http/message.h"
#include "lib/http/reuse.h"
#include "lib/http/storability.h"
#include "lib/http/stored.h"
#include "lib/http/vary.h"

// The kinds of object that the request path keeps in the tiers, and how it finds them: responses, and two
// kinds of marker under a primary key.
namespace meridian::edge {

class Store;

// Our bits of ObjectMeta::flags. Values go to disk and do not change.
enum ObjectFlag : std::uint16_t {
  // The head lists, a line each and newest first, the canonical Vary names under which variants are stored;
  // the body lists the keys of the variants, each ended by a NUL, newest first.
  kObjectVaryIndex = http::kStoredFirstFree,
  // A response for this key could not be shared a moment ago: requests do not wait for one another. With
  // a status the bit means something else; see is_packed().
  kObjectHitForMiss = http::kStoredFirstFree << 1U,
  // Flags for the lines that are left out of a stored head and restored from the metadata: see stored_head.h.
  kObjectDateMask =
      http::kStoredFirstFree << 2U | http::kStoredFirstFree << 3U | http::kStoredFirstFree << 4U,
  kObjectOwnVia = http::kStoredFirstFree << 5U,
};

// Whether the object is a slice of a response (edge/store/slice_plan.h). A slice has no status and none of
// these flags.
inline bool is_slice(const ObjectMeta& meta) { return meta.status == 0 && meta.flags == 0; }

inline bool is_hit_for_miss(const ObjectMeta& meta) {
  return (meta.flags & kObjectHitForMiss) != 0 && meta.status == 0;
}
// Whether the object is one of the two markers, and not a response.
inline bool is_marker(const ObjectMeta& meta) {
  return (meta.flags & kObjectVaryIndex) != 0 || is_hit_for_miss(meta);
}
// Whether the object is a response whose body the edge has compressed (body_note.h). Releases that know
// nothing of this take it for a hit-for-miss marker when they find it on disk or in memcached, and so never
// send it.
inline bool is_stored_compressed(const ObjectMeta& meta) {
  return (meta.flags & kObjectHitForMiss) != 0 && meta.status != 0;
}

http::StoredFreshness stored_times(const ObjectMeta& meta);
// The object's times after purges. A soft purge ends freshness at the time of the purge. An unsure object is
// revalidated before use, whatever else would be allowed.
http::StoredFreshness stored_times(const ObjectMeta& meta, const PurgeCheckResult& judged,
                                   std::int64_t now_s);
void set_times(ObjectMeta& meta, const http::StoredFreshness& times);

// The key under which a part (206) of the object with this key is kept.
void partial_response_key(std::string_view key, std::string& to);

struct CacheLookupResult {
  Ref<const Object> object;
  http::MissReason reason = http::MissReason::kUriMiss;  // when there is no object
  bool hit_for_miss = false;
  // RAM has nothing under the key in `variant` (empty: under the primary key). A cold tier may have the
  // response.
  bool absent = false;
  PurgeCheckResult purge_result;  // the effect of purges on the object
  bool purged = false;            // an object was found, but a hard purge makes it count as missing
  // Parts of the variant may be used: an index that does not list the variant knows nothing of them.
  bool may_use_partial = true;
};

// Finds the response for a request in RAM, or among what the request has `recalled` from elsewhere. `variant`
// is the key to look under where the request spells its target in a way of its own
// (http::TargetKey::spelled), else empty. Where variants exist it is left holding the key of the one that the
// request selects by the newest Vary.
CacheLookupResult lookup_response(Store& tier, std::span<const Ref<const Object>> cold_results,
                                  std::string_view key, std::uint64_t hash, const http::FieldList& request,
                                  const http::VaryPolicy& policy, std::int64_t now_s, std::string& variant);

// Whether the site's current rules allow an object from a cold tier, which outlives an upgrade. A heuristic
// lifetime counts only if the site uses heuristics. No client gets a cookie that would not be stored today.
bool is_allowed_by_policy(const Object& object, const http::StorePolicy& policy);

// Makes `names` the newest Vary of this key and `variant` its newest variant. Removes the oldest variants
// beyond `max`; returns how many.
struct AddVariantOptions {
  std::size_t max = 1;
  std::uint32_t site = 0;
  std::int64_t now_s = 0;
  std::uint64_t fill_seq = 0;  // of the variant's response
};
std::size_t add_variant(Store& tier, std::string_view key, std::string_view names, std::string_view variant,
                        const AddVariantOptions& with);

// Removes whatever is stored for a primary key: the response, its variants, and parts of either.
void remove_with_variants(Store& tier, std::string_view key);

// `like`: of the response that could not be shared, status and freshness aside.
void mark_hit_for_miss(Store& tier, std::string_view key, std::int64_t lifetime_s, std::int64_t now_s,
                       const ObjectMeta& like, const EdgeOnlyFields& own);

}  // namespace meridian::edge

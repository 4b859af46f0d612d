#pragma once

#include <cstdint>
#include <string_view>

#include "edge/fill/fetch_requester.h"
#include "edge/tiers/object.h"
#include "lib/http/storability.h"

namespace meridian::edge {

class LoopContext;

// One lookup in the cold tiers (SSD, memcached), on behalf of the request that started it and of all
// requests, on any worker, that joined it through ColdTierLookupTable. Yields the object or a miss. Pooled by
// LoopContext; stays in use until the tiers have responded, even if no request waits any more.
class ColdTierLookup {
 public:
  explicit ColdTierLookup(LoopContext& context) : context_(context) {}
  ColdTierLookup(const ColdTierLookup&) = delete;
  ColdTierLookup& operator=(const ColdTierLookup&) = delete;

  // Starts the lookup. `hash` is the hash of `key`; `generation` is the primary key's current invalidation
  // count (see FillTable). An object counts as a miss if it is invalidated during the lookup, or if the
  // site's current `rules` would not store it. `requester` is notified of the result, possibly before this
  // call returns.
  void start(ColdLookupRequester& requester, const http::StorePolicy& rules, std::uint64_t hash,
             std::string_view key, std::uint64_t primary_hash, std::uint32_t generation);
  // Detaches the requester, which is then not notified of the result.
  void detach_requester() { requester_ = nullptr; }

 private:
  void complete(Ref<const Object> object);
  bool has_known_purge_seq(const Object& object) const;
  bool is_still_valid(std::int64_t response_time_s) const;

  LoopContext& context_;
  ColdLookupRequester* requester_ = nullptr;
  http::StorePolicy rules_;
  std::uint64_t hash_ = 0;
  std::uint64_t primary_hash_ = 0;
  std::uint32_t generation_ = 0;
};

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <string_view>

#include "edge/fill/asker.h"
#include "edge/tiers/object.h"
#include "lib/http/storability.h"

namespace meridian::edge {

class LoopContext;

// One lookup in the cold tiers (SSD, memcached): for the request that began it, and for all that have joined
// it by RecallTable, on any worker. Ends with the object, or with nothing. Pooled by the LoopContext; in use
// until the tiers have answered, even if no request waits any more.
class ColdTierLookup {
 public:
  explicit ColdTierLookup(LoopContext& context) : context_(context) {}
  ColdTierLookup(const ColdTierLookup&) = delete;
  ColdTierLookup& operator=(const ColdTierLookup&) = delete;

  // `hash` is that of `key`; `generation` is that of the primary key now (see FillTable): an object that is
  // invalidated before the recall ends is not found, nor is one that `rules`, the site's current ones, would
  // not store. `asker` is told at the end, perhaps inside this call.
  void start(ColdLookupRequester& requester, const http::StorePolicy& rules, std::uint64_t hash,
             std::string_view key, std::uint64_t primary_hash, std::uint32_t generation);
  // The asker has gone and is not told.
  void detach_requester() { requester_ = nullptr; }

 private:
  void complete(Ref<const Object> object);
  bool has_known_purge_seq(const Object& object) const;
  bool still_valid(std::int64_t response_time_s) const;

  LoopContext& context_;
  ColdLookupRequester* requester_ = nullptr;
  http::StorePolicy rules_;
  std::uint64_t hash_ = 0;
  std::uint64_t primary_hash_ = 0;
  std::uint32_t generation_ = 0;
};

}  // namespace meridian::edge

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "edge/fill/fill.h"
#include "edge/fill/loop_context.h"
#include "edge/peers/peer_fetch.h"
#include "edge/purge/purge_index.h"
#include "edge/sites/site_view.h"
#include "edge/store/stored_head.h"
#include "edge/tiers/object.h"
#include "lib/http/storability.h"

namespace meridian::edge {

// The purpose of a fetch: which key it fills, what may be stored, and which stored response it revalidates.
struct FetchPlan {
  std::string key;  // primary cache key; empty if the request bypasses the cache

  // Cache key with the URL exactly as the client wrote it, before normalization; see http::UrlCacheKey.
  std::string unnormalized_key;
  std::uint32_t host_begin = 0;  // offsets of the host and the path in `key`; see http::UrlCacheKey
  std::uint32_t path_begin = 0;
  std::uint64_t hash = 0;
  // Cache key of the Vary variant or unnormalized URL that the request selects. Empty if that is the primary
  // key.
  std::string variant;
  // Key under which other requests find the fill; empty if no other request may join.
  std::string collapse_key;
  bool may_store = false;
  // If true, the client's conditional headers are not forwarded, and the cache may send its own.
  bool validate = false;
  Ref<const Object> stale;      // stale cached response to revalidate, using its own validators
  bool stale_if_error = false;  // if true, requests may be served `stale` when the origin fails

  // If true, the client's Range header is sent with the revalidation, so that the origin sends only the
  // requested range if the representation has changed.
  bool validate_range = false;
  // Header lines, possibly empty, that replace the client's Range and If-Range headers.
  std::optional<std::string> range_override = {};
  // True if this fetch resumes a response for clients that were dropped from a shared fetch as too slow. They
  // share this fetch although it is not cached.
  bool is_remainder = false;
  // If true, the client's conditional headers are forwarded, because the response is not expected to be
  // shareable.
  bool client_validates = false;
  // True for a prefetch that no client requested. A prefetch does not replace a response that a client
  // request has stored meanwhile.
  bool is_prefetch = false;
  bool unsafe = false;  // unsafe request method: a successful response invalidates the cached response
  bool tunnel = false;

  std::string_view authority() const {
    return std::string_view(key).substr(host_begin, path_begin - host_begin);
  }
  // Returns the cache key of the URL as the client wrote it. The response's Vary variants are listed under
  // that key.
  const std::string& vary_index_key() const { return unnormalized_key.empty() ? key : unnormalized_key; }
  // Returns the path and query that are sent to the origin.
  std::string_view target() const {
    return unnormalized_key.empty() ? std::string_view(key).substr(path_begin)
                                    : http::extract_original_target(unnormalized_key);
  }
};

// State shared by the components of one fetch: its worker, its plan, the source of the response, and whether
// purges and invalidations still allow storing the response.
struct FetchContext {
  FetchContext(LoopContext& loop_context, std::shared_ptr<const SiteView> site_view, std::size_t site_at,
               FetchPlan&& fetch_plan, std::shared_ptr<Fill> its_fill);
  FetchContext(const FetchContext&) = delete;
  FetchContext& operator=(const FetchContext&) = delete;

  LoopContext& context;
  const std::shared_ptr<const SiteView> view;
  const std::size_t site_index;
  FetchPlan plan;
  const std::shared_ptr<Fill> fill;
  const std::uint32_t generation;  // invalidation count of the key when the fetch began

  // Metadata of the response if another edge sent it; otherwise nullptr. Set when the response head arrives.
  const PeerFetch::PeerResponseInfo* peer = nullptr;
  // The response's edge-internal header fields, including its purge tags. Set when the response head arrives.
  std::optional<EdgeOnlyFields> edge_fields = {};
  // Why the response's range forbids storing and sharing it; see http::RangeResponseValidator.
  http::NotStoredReason range_not_stored_reason = http::NotStoredReason::kNone;

  const WorkerSite& site_state() const { return *view->sites[site_index]; }
  const Site& site() const { return *site_state().site; }
  // Returns true if the response comes from the edge of this region that owns the key. A local copy then only
  // serves to offload that owner.
  bool is_hot_copy() const {
    return peer != nullptr && peer->is_same_region && !peer->is_from_previous_owner;
  }
  stats::Tier tier() const;

  // Returns true if no matching purge and no invalidation has arrived since the fetch began.
  bool is_still_storable() const;
  // Returns true if a purge that matches the response, or may match it, has arrived since the fetch began.
  // Only requests that predate the purge may then use the response.
  bool was_purged_meanwhile() const;
  // Returns the response's position in the purge log: the last purge applied by the edge that contacted the
  // origin.
  PurgeLogPosition purge_log_position() const;
  // Returns the purge sequence number to store with a revalidated body: the lower of this edge's and the
  // responding edge's. The cached body predates any purge that only the other edge has applied.
  std::uint64_t revalidated_purge_seq() const;

  // Prevents later requests for the key from joining this fetch.
  void close_to_new_requests();
  void count_not_stored(http::NotStoredReason reason);
  // Caps the TTL of a local copy of another edge's key at `hot_copy` and disables stale-while-revalidate for
  // it; the key's owner answers revalidations at once. Does nothing for other responses.
  void cap_hot_copy_ttl(ObjectMeta& meta) const;
};

}  // namespace meridian::edge

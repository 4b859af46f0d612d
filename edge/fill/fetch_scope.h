#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "edge/fill/fill.h"
#include "edge/fill/loop_context.h"
#include "edge/peers/hop_fetch.h"
#include "edge/purge/purge_index.h"
#include "edge/sites/site_view.h"
#include "edge/store/stored_head.h"
#include "edge/tiers/object.h"
#include "lib/http/storability.h"

namespace meridian::edge {

// The purpose of a fetch: which key it fills, what may be stored, and which stored response it revalidates.
struct FetchPlan {
  std::string key;               // primary; empty when the cache takes no part
  std::string spelled;           // see http::TargetKey
  std::uint32_t host_begin = 0;  // where its parts begin; see http::TargetKey
  std::uint32_t path_begin = 0;
  std::uint64_t hash = 0;
  // The key of the variant or spelling that the request selects; empty: the primary key itself.
  std::string variant;
  std::string collapse_key;  // the key under which requests find the fill; empty: no other request may join
  bool may_store = false;
  bool validate = false;    // the cache takes part: the client's conditionals are not sent, our own may be
  Ref<const Object> stale;  // validated with its own validators
  bool stale_if_error = false;  // if the origin fails, the requests may get `stale` instead
  // The client's Range goes along with the validation: should the representation have changed, the origin
  // sends no more of it than was asked for.
  bool validate_range = false;
  // Field lines that stand in for the client's Range and If-Range, perhaps none.
  std::optional<std::string> range_override = {};
  // The fetch brings the rest of a response to clients that were too slow for a shared fetch of it: they
  // share it although it is not stored.
  bool is_remainder = false;
  // The client's own conditionals are forwarded, because the response is not expected to be shareable.
  bool client_validates = false;
  // No client has asked for this fetch. A response that a client's request has stored meanwhile is not
  // replaced.
  bool is_prefetch = false;
  bool unsafe = false;  // success invalidates what is stored
  bool tunnel = false;

  std::string_view authority() const {
    return std::string_view(key).substr(host_begin, path_begin - host_begin);
  }
  // The key of this spelling of the target: variants of its response are listed there.
  const std::string& entry_key() const { return spelled.empty() ? key : spelled; }
  // Path and query as the origin is asked for them.
  std::string_view target() const {
    return spelled.empty() ? std::string_view(key).substr(path_begin) : http::original_target_of(spelled);
  }
};

// The state that the parts of one fetch share: where it runs, what it is for, which answer has come, and
// whether purges and invalidations let that answer be stored.
struct FetchScope {
  FetchScope(LoopContext& loop_context, std::shared_ptr<const SiteView> site_view, std::size_t site_at,
             FetchPlan&& fetch_plan, std::shared_ptr<Fill> its_fill);
  FetchScope(const FetchScope&) = delete;
  FetchScope& operator=(const FetchScope&) = delete;

  LoopContext& context;
  const std::shared_ptr<const SiteView> view;
  const std::size_t site_index;
  FetchPlan plan;
  const std::shared_ptr<Fill> fill;
  const std::uint32_t generation;                     // of the key when the fetch began
  const PeerFetch::PeerResponseInfo* peer = nullptr;  // from the head on, when another edge has answered
  std::optional<EdgeOnlyFields> edge_fields = {};     // from the head on; has the tags that purges match
  // Why the response's range forbids storing and sharing it; see http::RangeCheck.
  http::NotStoredReason range_fault = http::NotStoredReason::kNone;

  const WorkerSite& site_state() const { return *view->sites[site_index]; }
  const Site& site() const { return *site_state().site; }
  // Whether the response comes from the edge of this region that owns the key, so that a local copy is a hot
  // copy.
  bool is_hot_copy() const {
    return peer != nullptr && peer->is_same_region && !peer->is_from_previous_owner;
  }
  stats::Tier tier() const;

  // No purge that matches the answer, and no invalidation, has come since the fetch began.
  bool is_still_storable() const;
  // Whether a purge that matches the response, or may match it, has come since the fetch began. The response
  // is then only for requests from before the purge.
  bool was_purged_meanwhile() const;
  // The response's age relative to purges: the last purge applied by the edge that asked the origin.
  PurgeLogPosition purge_age() const;
  // The same for a stored body that the answer confirms. The body is from before any purge that another edge
  // has applied and this one has not.
  std::uint64_t revalidated_purge_seq() const;

  // Later requests for the key do not join this fetch.
  void close_to_new_requests();
  void count_not_stored(http::NotStoredReason reason);
  // Makes a hot copy expire after `hot_copy`, whatever may be served stale. The key's owner answers the
  // revalidation at once. Other copies stay as they are.
  void cap_hot_copy_ttl(ObjectMeta& meta) const;
};

}  // namespace meridian::edge

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "edge/fill/answer_kinds.h"
#include "edge/sites/site_view.h"
#include "edge/tiers/object.h"
#include "lib/http/cookies.h"
#include "lib/http/range.h"
#include "lib/http/reuse.h"
#include "lib/http/server.h"
#include "lib/http/target_uri.h"
#include "lib/wire/json.h"

namespace meridian::edge {

// The client's request, and what the client has proved about itself.
class ClientRequestState {
 public:
  http::Exchange* exchange = nullptr;  // nullptr when the request is over
  // The entries of the site's requirements that the client has fulfilled; nullptr if none applied.
  const std::vector<std::uint32_t>* fulfilled = nullptr;
  std::shared_ptr<const wire::Json> claims;  // of a verified token, or {"sub": name} of a login
  bool is_identified = false;                // the edge tells the origin who the client is
  // Field lines that describe the client's certificate to the origin. They make the request bypass the cache.
  std::string identity_lines;
  // Not every client may have the response, so no downstream cache may share it.
  bool is_private = false;

  void begin(http::Exchange& new_exchange) {
    exchange = &new_exchange;
    head_ = &new_exchange.request();
  }
  // Returns the request with the edge's edits.
  const http::RequestHead& head() const { return *head_; }
  bool wants_range() const {
    return head().method == http::Method::kGet && head().fields.has(http::FieldId::kRange);
  }

  // Values that are added to this head must live as long as the request.
  http::RequestHead& edit_head();
  void remove_field(std::string_view name) { edit_head().fields.remove(name); }
  // Replaces any Client-Geo that the client has sent. An empty value only removes it.
  void set_client_geo(std::string value);
  void set_authority(std::string authority);

 protected:
  void reset();

 private:
  const http::RequestHead* head_ = nullptr;
  http::RequestHead edited_head_;
  std::string client_geo_;  // viewed by edited_head_
  std::string authority_;   // viewed by edited_head_
};

// The site, the rules and the cache key that apply to a request.
class RequestRoute {
 public:
  std::shared_ptr<SiteView> view;
  std::size_t site_index = 0;
  const Site* site = nullptr;           // nullptr if no site serves the host, or before the search
  const Site* limiting_site = nullptr;  // supplies the rate limits if `site` does not
  http::TargetKey key;                  // empty if the request has none
  bool is_key_made = false;
  std::uint64_t hash = 0;                             // of the key, or of the path if there is no key
  http::MissReason bypass = http::MissReason::kNone;  // why the cache takes no part
  bool is_in_region = false;                          // the request used the site's regional host name
  std::string region_url;                             // in the client's own region; see RegionRedirect
  bool may_redirect_to_region = false;                // if the body is large enough

  const WorkerSite& site_state() const { return *view->sites[site_index]; }
  const config::EdgeConfig& edge_config() const { return view->table->config(); }
  const config::CachePolicyConfig& cache_config() const { return site->config.cache; }
  const std::vector<limits::RateLimit>& rate_limits() const {
    return (limiting_site != nullptr ? limiting_site : site)->limits;
  }
  http::RangeLimits range_limits() const { return {cache_config().max_ranges}; }
  bool has_key() const { return !key.text.empty(); }
  bool bypasses_cache() const { return bypass != http::MissReason::kNone; }
  void clear_key();

 protected:
  void reset();
};

// The steps up to Step::kKey establish these facts. Later steps get them only as const.
class RequestState : public ClientRequestState, public RequestRoute {
 public:
  // Returns true if the request has a no-store that the site honours.
  bool has_no_store() const;
  // Returns true if the response may be personal although no header says so.
  bool may_be_user_specific() const {
    return http::may_be_personal(head().fields, cache_config().cookies.ignore);
  }
  CacheabilityPredictor::ClientType requester_kind() const {
    return may_be_user_specific() ? CacheabilityPredictor::ClientType::kCredentialed
                                  : CacheabilityPredictor::ClientType::kAnonymous;
  }
  // A response that the site only assumes to be public is not for requests that identify their user.
  bool may_use_cached(const ObjectMeta& meta) const {
    return (meta.flags & http::kStoredAssumedPublic) == 0 ||
           (!may_be_user_specific() && !http::has_token_header(head().fields));
  }
  // Prepares for the next request, and keeps the allocated memory.
  void reset();
};

}  // namespace meridian::edge

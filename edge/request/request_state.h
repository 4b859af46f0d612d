#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "edge/fill/answer_kinds.h"
#include "edge/request/step.h"
#include "edge/sites/site_view.h"
#include "edge/store/judge.h"
#include "edge/telemetry/request_record.h"
#include "edge/tiers/object.h"
#include "lib/base/error.h"
#include "lib/http/cookies.h"
#include "lib/http/range.h"
#include "lib/http/reuse.h"
#include "lib/http/server.h"
#include "lib/http/target_uri.h"
#include "lib/wire/json.h"

namespace meridian::edge {

// How often a request may repeat its lookup before it fetches for itself. A lookup is repeated when the
// followed fill was for another variant, or the stored response has changed.
inline constexpr unsigned kMaxRounds = 3;

// The facts about one request that its parts share. Each part records its results here.
struct RequestState {
  http::Exchange* exchange = nullptr;  // nullptr: the request is over
  std::shared_ptr<SiteView> view;
  std::size_t site_index = 0;
  const Site* site = nullptr;  // nullptr: not known yet, or no site serves this host

  http::TargetKey key;  // empty: the request has none
  bool is_key_made = false;
  std::uint64_t hash = 0;  // of the key; of the path where there is none
  std::string variant;  // the key of the variant or spelling that is selected; empty: the primary key itself

  std::vector<Ref<const Object>> recalled;  // from cold tiers; RAM need not have them
  Ref<const Object> object;                 // the response that is delivered or being validated
  Judged judged;                            // the effect of purges on `object`
  http::Reuse reuse;                        // whether it may be used
  bool is_partly_held = false;              // slices of its body may be missing

  // The client's request, with this edge's Client-Geo if the site wants one, and with the site's own host.
  const http::RequestHead* request = nullptr;
  http::RequestHead edited_head;
  std::string placed_geo;       // viewed by edited_head
  std::string named_authority;  // the same
  std::string region_url;       // of another region, where the client belongs; see RegionRedirect

  // The entries of the site's requirements that the client has fulfilled; nullptr: none applied.
  const std::vector<std::uint32_t>* fulfilled = nullptr;
  std::shared_ptr<const wire::Json> claims;  // of a verified token, or {"sub": name} of a login
  bool is_identified = false;                // the origin learns from the edge who the client is

  // Field lines that tell the origin who the client is. With any, the cache takes no part.
  std::string identity_lines;

  // Not every client may have the response, so no cache behind the edge may share it.
  bool is_private = false;

  // The site that has the rate limits of this request, if that is not `site`.
  const Site* limiting_site = nullptr;
  const std::vector<limits::RateLimit>& rate_limits() const {
    return (limiting_site != nullptr ? limiting_site : site)->limits;
  }
  std::string limit_lines;    // field lines that tell the client where it stands with its rate limits
  bool is_in_region = false;  // the request came to the name that the site has in a region
  bool may_leave = false;     // for region_url, if the body is large enough
  bool bypasses_cache = false;
  bool hit_for_miss =
      false;  // the key's responses may not be shared: its requests do not wait for one another
  bool skips_peers =
      false;            // the response is known not to be for others, so that no other edge need be asked
  unsigned rounds = 0;  // how often the request has returned to kLookup

  bool awaits_form = false;    // the progress of its fill goes on with Step::kForm
  bool sends_form = false;     // `object` has been replaced by the form that the client gets
  bool is_responding = false;  // the head is out
  bool is_finished = false;    // the whole response is queued
  int refuse_status = 0;       // for kRefuse
  Error refuse_error;
  std::string_view refuse_reason;  // a word of reasons.md; empty: the name of the error's code
  std::string refuse_lines;        // further field lines of the refusal
  RequestOutcome outcome;

  const http::RequestHead& head() const { return *request; }
  const SiteUse& use() const { return *view->sites[site_index]; }
  const config::CachePolicyConfig& cache() const { return site->config.cache; }
  std::string_view lookup_key() const { return variant.empty() ? std::string_view(key.text) : variant; }
  bool wants_range() const {
    return head().method == http::Method::kGet && head().fields.has(http::FieldId::kRange);
  }
  http::RangeLimits range_limits() const { return {cache().max_ranges}; }
  // The request has no-store: its response is not shared, and other requests do not wait for it.
  bool says_no_store() const;
  // The response may be personal although no header says so.
  bool may_be_personal() const { return http::may_be_personal(head().fields, cache().cookies.ignore); }
  AnswerKinds::Asker asker() const {
    return may_be_personal() ? AnswerKinds::Asker::kPerson : AnswerKinds::Asker::kStranger;
  }
  // A response that the site only assumes to be public is not for requests that identify their user.
  bool may_have(const ObjectMeta& meta) const {
    return (meta.flags & http::kStoredGuessed) == 0 ||
           (!may_be_personal() && !http::has_token(head().fields));
  }

  // Preconditions of steps; see Request::kSteps.
  bool is_open() const { return exchange != nullptr; }
  bool has_site() const { return site != nullptr; }
  bool has_key() const { return site != nullptr && !key.text.empty(); }
  bool has_object() const { return static_cast<bool>(object); }
  bool has_head() const { return is_responding && !is_finished; }
  bool has_refusal() const { return refuse_status != 0; }

  // Takes the exchange of a new request.
  void begin(http::Exchange& its) {
    exchange = &its;
    request = &its.request();
  }
  // Puts this Client-Geo in place of any that the client has sent; "": there is none.
  void place(std::string client_geo);
  // Changes the host and port of the request.
  void rename(std::string authority);
  // Goes on as if the client had not sent this field.
  void remove_field(std::string_view name) { edit_head().fields.remove(name); }
  // The head, for changes. Values that are put into it must live as long as the request.
  http::RequestHead& edit_head();

  Step refuse(int status, Error error);
  // Refuses the request with the status that corresponds to this failure.
  Step refuse_for(Error error);
  // Drops the object, so that another one can be looked up.
  void forget_object();
  void forget_key();
  // For the next request; the memory stays.
  void reset();
};

}  // namespace meridian::edge

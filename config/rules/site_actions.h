#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "config/rules/cors_policy.h"
#include "config/rules/header_edits.h"
#include "config/rules/response_rule_list.h"
#include "config/rules/target_rewrite.h"
#include "config/schema/edge_config.h"
#include "lib/base/work_budget.h"
#include "lib/http/url/target_uri.h"

namespace meridian::config {

// A site's `respond` or `redirect`.
struct FixedResponse {
  int status = 200;
  HeaderEdits headers;
  ValueTemplate body;  // expand it for place_of_body()

  bool is_redirect() const { return status / 100 == 3; }
  PlaceholderSet placeholders() const { return headers.placeholders() | body.placeholders(); }
};

// The parsed templates and edits of a site, with one request's rules applied. The edge and `meridian explain`
// both act by this structure.
struct SiteActions {
  TargetRewrite rewrite;
  HeaderEdits request_headers;
  HeaderEdits response_headers;
  HeaderEdits https_response_headers;  // `response_headers` plus Strict-Transport-Security
  std::optional<FixedResponse> redirect;
  std::optional<FixedResponse> respond;
  std::optional<CorsPolicy> cors;
  ResponseRuleList on_response;
  bool has_only_buckets = false;  // true if no origin gets a client's credentials, cookies or query

  // The request headers whose values the edge computes from client input outside the cache key. Their values
  // are part of the variant key. Meridian-Target stands for a rewrite of this kind.
  std::vector<std::string> keyed_headers;
  // Identifies the settings that make variants of a request's values. Empty if there are none.
  std::string variant_digest;
  // The request headers that these settings add to Vary.
  std::vector<std::string> vary;
  PlaceholderSet response_placeholders = 0;  // those of all edits of response headers
  // The cost, for each byte, of comparing a request's cookies and header names with the site's lists.
  std::uint64_t name_list_work = 0;

  bool edits_responses() const {
    return !https_response_headers.empty() || cors || !vary.empty() || on_response.changes_delivery();
  }
};

// `site` is the result of applying `rules`, which supply the captures of the settings that they set.
SiteActions make_site_actions(const SiteConfig& site, std::span<const RuleConfig* const> rules);

// Pays in advance for the comparisons in the cache and the fetch, which have no budget. Short lists are free.
inline bool spend_on_name_lists(const SiteActions& actions, const http::FieldList& fields) {
  if (actions.name_list_work < 256) return true;
  std::uint64_t bytes = actions.request_headers.edits().size();
  for (const http::Field& field : fields) {
    const bool is_list = field.id == http::FieldId::kCookie || field.id == http::FieldId::kUpgrade;
    bytes += field.name.size() + (is_list ? field.value.size() : 0);
  }
  return spend_work(actions.name_list_work * bytes, "comparing the names of cookies and headers");
}

// Appends the lines of SiteActions::keyed_headers. Returns false if the rewritten target is not acceptable.
[[nodiscard]] bool append_keyed_header_lines(const SiteActions& actions, const TemplateInput& input,
                                             std::string& to);

// Puts the result of append_keyed_header_lines() in place of the client's headers. `fields` then points into
// `lines`.
void replace_keyed_headers(const SiteActions& actions, std::string_view lines, http::FieldList& fields);
// Returns true for a header that the origin does not receive, but that would keep the request from the cache
// or from other edges: a credential that `request_headers` removes or replaces or that no bucket gets, and
// Origin if the edge sets the CORS headers and the origin gets no Authorization.
bool is_unforwarded_header(const SiteActions& actions, const http::Field& field, bool has_authorization);

http::UriPolicy make_uri_policy(const CachePolicyConfig& cache);

// The two uses of `cache.cookies.ignore`, which differ in the cookies of `cache.key_cookies`.
struct CookieLists {
  std::vector<std::string> impersonal;  // cookies that do not make a request personal
  std::vector<std::string> removed;     // cookies that a cacheable request to the origin lacks
};
CookieLists make_cookie_lists(const SiteConfig& site);

}  // namespace meridian::config

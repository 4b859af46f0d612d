#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/edge_config.h"
#include "edge/limits/rate_limit.h"
#include "edge/sites/rule_set.h"
#include "edge/sites/site_access_policy.h"
#include "edge/sites/site_file_cache.h"
#include "edge/sites/site_metric_series.h"
#include "lib/base/result.h"
#include "lib/http/message.h"
#include "lib/http/target_uri.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// A site as the request path uses it: its configuration plus values precomputed from it.
struct Site {
  config::SiteConfig config;
  std::uint32_t id = 0;  // hash of the site name, so stable across reloads
  http::UriPolicy uri_policy;
  // Id of the `forwarding.request_id` header, if it is a well-known header.
  http::FieldId request_id_field = http::FieldId::kOther;
  std::shared_ptr<upstream::SharedUpstreamGroup> origins;
  std::shared_ptr<SiteMetricSeries> series;  // the metric series that counts this site's requests
  upstream::UpstreamGroupOptions origin_options;
  // This edge's fraction of the fleet-wide limits on origin load; see budget_share.h.
  double budget_share = 1;
  bool needs_geolocation = false;       // every request needs a geolocation lookup
  bool is_compression_enabled = false;  // `compress` is on and `response_headers` does not forbid compression
  bool checks_connection = false;       // `https.only` or `client_certificate` is configured
  bool edits_responses = false;         // true if `response_headers` or HSTS is configured

  // True if an origin URL includes a path prefix; request paths must stay below it.
  bool has_base_path = false;
  SiteFileCache::ErrorPages error_pages;      // the site's custom error pages
  config::HeaderValues::Value https_headers;  // `response_headers` plus Strict-Transport-Security

  // CA for client certificates; nullptr if none are requested.
  std::shared_ptr<const ClientCaStore> client_ca;
  std::shared_ptr<const RuleSet> rules;  // nullptr if the site has no rules, or they are already applied

  // Access control requirements; nullptr if neither the site nor its rules have any.
  std::shared_ptr<const SiteAccessPolicy> access;
  std::vector<limits::RateLimit> limits;
  // The rules from which this Site was derived. This and the following fields are set only in a derived Site,
  // which is a configured site with one request's matching rules applied.
  std::shared_ptr<const RuleSet> applied_rule_set;
  std::optional<std::string> selector;
  std::string serialized_match;             // serialized rule match; see RuleSet::serialize_match()
  std::vector<std::string> redirect_paths;  // path patterns of the rule that redirects
};

// Builds a Site from its configuration. Leaves `origins`, `rules`, `access` and the fields derived from them
// unset.
[[nodiscard]] Result<std::unique_ptr<Site>> make_site(
    const config::SiteConfig& config, const std::shared_ptr<const OutboundAddressRules>& reach,
    SiteFileCache& files);
// Returns true if make_site() would make the same site again from its configuration: the content of its files
// and the allowed addresses are unchanged.
bool has_same_site_inputs(const Site& site, const std::shared_ptr<const OutboundAddressRules>& reach,
                          SiteFileCache& files);
// Returns the query normalization policy for cache keys of this path, with the site's rules applied.
http::UriPolicy uri_policy_for_path(const Site& site, std::string_view path);
// Returns true if both option sets are equivalent, so that they can share one origin group.
bool same_origin_options(const upstream::UpstreamGroupOptions& a, const upstream::UpstreamGroupOptions& b);

}  // namespace meridian::edge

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
#include "edge/sites/site_access.h"
#include "edge/sites/site_files.h"
#include "edge/sites/site_series.h"
#include "lib/base/result.h"
#include "lib/http/message.h"
#include "lib/http/target_uri.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// A site in the form that the request path needs: its configuration, and what is computed from it once.
struct Site {
  config::SiteConfig config;
  std::uint32_t id = 0;  // stable over reloads: a hash of the name
  http::UriPolicy uri_policy;
  http::FieldId request_id_field = http::FieldId::kOther;  // of `forwarding.request_id`, if it has a number
  std::shared_ptr<upstream::SharedGroup> origins;
  std::shared_ptr<SiteMetricSeries> series;  // where its requests count
  upstream::GroupOptions origin_options;
  double budget_share = 1;                    // see budget_share.h
  bool needs_geolocation = false;             // each request needs the client's location
  bool compresses = false;                    // `compress`, unless `response_headers` rule it out
  bool checks_connection = false;             // `https.only` or `client_certificate`
  bool edits_responses = false;               // clients may get other header fields than are stored
  bool has_base_path = false;                 // one of the origins: requests may not leave it
  SiteFileCache::Pages error_pages;           // the site's own
  config::HeaderValues::Value https_headers;  // `response_headers`, and Strict-Transport-Security
  std::shared_ptr<const ClientCaStore> client_authority;  // nullptr: clients show no certificates
  std::shared_ptr<const RuleSet> rules;            // nullptr: none, or this is a site as its rules make it
  std::shared_ptr<const SiteAccessPolicy> access;  // nullptr: neither the site nor a rule requires anything
  std::vector<limits::RateLimit> limits;
  // Set for a site with rules applied; see RuleSet::Match.
  std::shared_ptr<const RuleSet> applied_rule_set;
  std::optional<std::string> selector;
  std::string serialized_match;             // see RuleSet::choice()
  std::vector<std::string> redirect_paths;  // of the rule that redirects
};

// All but `origins`, `rules`, `access` and what follows from them.
[[nodiscard]] Result<std::unique_ptr<Site>> make_site(
    const config::SiteConfig& config, const std::shared_ptr<const OutboundAddressRules>& reach,
    SiteFileCache& files);
// How the site, with its rules, brings queries into the keys of this path.
http::UriPolicy uri_policy_of(const Site& site, std::string_view path);
// Whether groups with these options can be shared.
bool same_origin_options(const upstream::GroupOptions& a, const upstream::GroupOptions& b);

}  // namespace meridian::edge

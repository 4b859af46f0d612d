#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/edge_config.h"

namespace meridian::config {

// Some keys of a site with their values: what a rule changes.
struct SiteSettings {
  SiteConfig values;              // only the keys below mean something
  std::vector<std::string> keys;  // "cache.enabled", "origins"; sorted

  bool has(std::string_view key) const;
};

// Gives `to` the values of these settings. Headers are merged by name.
void apply(const SiteSettings& settings, SiteConfig& to);

// A site as the given rules make it, in their order. `site` has no rules itself: it may have thousands, and
// is copied.
SiteConfig site_with_rules(const SiteConfig& site, const std::vector<const RuleConfig*>& rules);

// Whether the condition depends on anything.
bool has_conditions(const RuleConditionConfig& condition);

// Whether the configuration depends on the client's location.
bool needs_client_location(const RuleConditionConfig& condition);
bool needs_client_location(const SiteConfig& site);

// Whether any region may have the site's responses: not where `serve_from` limits the regions.
bool allows_all_regions(const SiteConfig& site);

// Whether the site, or one of its rules, sends clients to other regions.
bool redirects_to_regions(const SiteConfig& site);

}  // namespace meridian::config

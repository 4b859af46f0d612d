#pragma once

#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <vector>

#include "config/schema/fleet_config.h"
#include "config/schema/reach.h"

// Lists the values of all keys that declare a reach (config/schema/reach.h).
namespace meridian::config {

struct ResourceUse {
  Reach reach = Reach::kNothing;
  std::string path;   // relative to the site, such as "rules[2].origins[0].url"
  std::string key;    // without the rule and list positions, such as "origins.url"
  std::string value;  // one item of a list; never empty
  bool is_file = false;
  std::optional<std::uint64_t> amount = {};  // the value of a count or size
  const RuleConfig* rule = nullptr;          // the rule that sets the key, if any
};

// Returns the uses in a site and its rules that have one of the reaches in `wanted`. The parser has applied
// defaults, includes and anchors by then. The result points into `site`.
std::vector<ResourceUse> find_resource_uses(const SiteConfig& site, std::initializer_list<Reach> wanted);

// These return the files and folders that edges read, including the placeholders of secrets.
std::vector<ResourceUse> find_file_uses(const SiteConfig& site);
std::vector<ResourceUse> find_file_uses_outside_sites(const FleetConfig& fleet);

// Returns a text that two rules share only if they have the same paths and conditions.
std::string rule_scope(const RuleConfig& rule);

}  // namespace meridian::config

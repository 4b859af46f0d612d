#include "config/fleet/fleet_access.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "config/check/check_parts.h"
#include "config/fleet/allowed_files.h"
#include "config/fleet/flattening.h"
#include "config/fleet/secret_references.h"
#include "config/fleet/site_resources.h"
#include "config/schema/fleet_config.h"

namespace meridian::config {
namespace {

// Returns one rule for each `require` block of the site and of its rules. Each keeps the original paths and
// conditions, and has `require` as its only setting.
std::vector<RuleConfig> requirements_as_rules(const SiteConfig& site) {
  std::vector<RuleConfig> rules;
  const auto add = [&](RuleConfig rule, const RequireConfig& require) {
    auto settings = std::make_shared<SiteOverrides>();
    settings->values.require = require;
    settings->keys = {"require"};
    rule.settings = std::move(settings);
    rules.push_back(std::move(rule));
  };
  if (site.require) add({}, *site.require);
  for (const RuleConfig& rule : site.rules) {
    if (const std::optional<RequireConfig>& require = rule.settings->values.require) add(rule, *require);
  }
  return rules;
}

// Flattens a rule's access requirement for comparison. Omits the file names, because a path stays protected
// when its keys merely move to another file.
FlatConfig flatten_requirement(const RuleConfig& rule) {
  FlatConfig keys = flatten_config(rule);
  for (const char* const file : {"signature.keys", "jwt.keys", "jwt.ca", "login.users", "forward.ca"})
    keys.erase(std::string("require.") + file);
  return keys;
}

class SitesByHost {
 public:
  explicit SitesByHost(const std::vector<SiteConfig>& sites) {
    for (std::size_t i = 0; i < sites.size(); ++i) {
      for (const HostPattern& host : sites[i].hosts) sites_.emplace(show(host), i);
    }
  }

  // Returns the index of the site with the most specific host pattern that covers `host`.
  std::optional<std::size_t> find(const HostPattern& host) const {
    auto found = sites_.find(show(host));
    for (std::size_t dot = host.name.find('.'); found == sites_.end() && dot != std::string::npos;
         dot = host.name.find('.', dot + 1))
      found = sites_.find(std::string("*").append(host.name, dot));
    if (found == sites_.end()) found = sites_.find("*");
    return found == sites_.end() ? std::nullopt : std::optional(found->second);
  }

 private:
  std::map<std::string, std::size_t> sites_;
};

// The hosts that two site lists have in common, keyed by (index of the site in `own`, index of the site in
// `wanted`).
using SharedHosts = std::map<std::pair<std::size_t, std::size_t>, std::vector<HostPattern>>;
SharedHosts shared_hosts(const std::vector<SiteConfig>& own, const std::vector<SiteConfig>& wanted) {
  const SitesByHost own_sites(own), wanted_sites(wanted);
  SharedHosts shared;
  for (const std::vector<SiteConfig>* const sites : {&own, &wanted}) {
    for (const SiteConfig& site : *sites) {
      for (const HostPattern& host : site.hosts) {
        const std::optional<std::size_t> from = own_sites.find(host), to = wanted_sites.find(host);
        if (from && to) shared[{*from, *to}].push_back(host);
      }
    }
  }
  return shared;
}

// If the rule's requirement fetches JWT keys or asks a service, replaces it with a requirement that denies
// every client.
//
// Used when a fleet requirement is copied to a site from the edge's own file. Such sites have no outbound
// address restrictions, so the fleet's URL could otherwise reach internal addresses (SSRF).
void deny_instead_of_outbound_request(RuleConfig& rule) {
  auto settings = std::make_shared<SiteOverrides>(*rule.settings);
  std::optional<RequireConfig>& require = settings->values.require;
  if (!require) return;
  const bool fetches_keys = require->jwt && require->jwt->keys_file.empty();
  if (!fetches_keys && !require->forward) return;
  if (fetches_keys) require->jwt.reset();
  require->forward.reset();
  require->networks = {Cidr::parse("0.0.0.0/32").value()};
  rule.settings = std::move(settings);
}

// Replaces each requirement that names a file outside `allow_files` with one that denies every client.
void deny_instead_of_forbidden_files(SiteConfig& site, const EdgeConfig& local) {
  RequireConfig denial;
  denial.networks = {Cidr::parse("0.0.0.0/32").value()};
  for (const ResourceUse& use : find_file_uses(site)) {
    if (!use.key.starts_with("require.") || is_file_allowed(use.value, local)) continue;
    if (use.rule == nullptr) {
      site.require = denial;
    } else {
      auto settings = std::make_shared<SiteOverrides>(*use.rule->settings);
      settings->values.require = denial;
      site.rules[static_cast<std::size_t>(use.rule - site.rules.data())].settings = std::move(settings);
    }
  }
}

bool add_missing_requirements(std::vector<RuleConfig> rules, const std::vector<HostPattern>& hosts,
                              bool may_fetch, SiteConfig& to) {
  std::set<FlatConfig> known;
  for (const RuleConfig& rule : requirements_as_rules(to)) known.insert(flatten_requirement(rule));
  const bool is_for_all = std::all_of(to.hosts.begin(), to.hosts.end(), [&](const HostPattern& host) {
    return std::find(hosts.begin(), hosts.end(), host) != hosts.end();
  });
  const std::size_t before = to.rules.size();
  for (RuleConfig& rule : rules) {
    if (known.contains(flatten_requirement(rule))) continue;
    if (!is_for_all && rule.when.hosts.empty()) rule.when.hosts = hosts;
    if (!may_fetch) deny_instead_of_outbound_request(rule);
    if (known.insert(flatten_requirement(rule)).second) to.rules.push_back(std::move(rule));
  }
  return to.rules.size() > before;
}

}  // namespace

bool add_access_requirements(std::string_view fleet_config_text, EdgeConfig& to) {
  Result<FleetConfig> fleet = parse_fleet_config(fleet_config_text, "document");
  if (!fleet) return false;
  for (SiteConfig& site : fleet->sites) deny_instead_of_forbidden_files(site, to);
  // A missing secret keeps its placeholder. That is no readable file, so its requirement admits no client.
  Diagnostics unread("document");
  resolve_secrets(*fleet, secrets_folder(to), unread);
  bool has_added = false;
  for (const auto& [sites, hosts] : shared_hosts(to.sites, fleet->sites)) {
    std::vector<RuleConfig> rules = requirements_as_rules(fleet->sites[sites.second]);
    // The URLs of a confined site must not be fetched under the wider rules of the running site.
    const std::optional<ConfineConfig>& wanted = fleet->sites[sites.second].confine;
    const std::optional<ConfineConfig>& running = to.sites[sites.first].confine;
    const bool may_fetch =
        to.has_fleet_sites && (!wanted || (running && running->networks == wanted->networks));
    if (!rules.empty() && add_missing_requirements(std::move(rules), hosts, may_fetch, to.sites[sites.first]))
      has_added = true;
  }
  return has_added;
}

}  // namespace meridian::config

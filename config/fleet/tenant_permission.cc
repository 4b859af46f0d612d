#include "config/fleet/tenant_permission.h"

#include <algorithm>
#include <map>
#include <set>

#include "config/derived/regional_host_names.h"
#include "config/fleet/credential_bindings.h"
#include "config/fleet/destination.h"
#include "config/fleet/site_resources.h"
#include "config/schema/site_equality.h"
#include "config/schema/site_overrides.h"
#include "config/schema/values.h"
#include "lib/net/address_rules.h"

namespace meridian::config {
namespace {

// The names and servers of a fleet, as one tenant may use them.
class FleetOwnership {
 public:
  enum class Owner : std::uint8_t { kNobody, kTenant, kOther, kOtherByDefault };

  FleetOwnership(const FleetConfig& fleet, const std::function<bool(std::string_view)>& owns) {
    std::vector<std::string> regions;
    regions.reserve(fleet.regions.size());
    for (const FleetRegionConfig& region : fleet.regions) regions.push_back(region.name);
    regional_ = RegionalHostNames(fleet.sites, regions);
    for (const SiteConfig& site : fleet.sites) {
      const bool is_own = owns(site.name);
      for (const HostPattern& host : site.hosts) hosts_[show(host)] = is_own ? Owner::kTenant : Owner::kOther;
      if (is_own) continue;
      for (const ResourceUse& use : find_resource_uses(site, {Reach::kName, Reach::kDestination})) {
        const Destination named(use.value);
        if (use.key != "name") names_of_others_.insert(named.host);
        // Sites may share an identity provider, whose keys are public.
        const bool is_shared = use.key.starts_with("require.jwt.") && use.value.starts_with("https://");
        if (use.reach == Reach::kDestination && use.key != "confine.networks" && !is_shared)
          servers_of_others_.emplace(reversed(named.host), named);
      }
    }
  }

  // Returns the owner of the site that answers for `name`.
  Owner owner_of_host(const std::string& name) const {
    const auto regional = regional_.split_regional_name(name);
    auto found = hosts_.find(regional ? std::string(regional->host) : name);
    for (std::size_t dot = name.find('.'); found == hosts_.end() && dot != std::string::npos;
         dot = name.find('.', dot + 1))
      found = hosts_.find(std::string("*").append(name, dot));
    if (found != hosts_.end()) return found->second;
    // The host "*" proves no ownership of a name.
    found = hosts_.find("*");
    return found != hosts_.end() && found->second == Owner::kOther ? Owner::kOtherByDefault : Owner::kNobody;
  }
  bool is_name_of_other(const std::string& name) const { return names_of_others_.contains(name); }
  bool has_other_host_below(const std::string& domain) const {
    const std::string suffix = domain.empty() ? domain : "." + domain;
    return std::ranges::any_of(hosts_, [&](const auto& host) {
      return host.second == Owner::kOther && host.first.ends_with(suffix);
    });
  }
  bool is_server_of_other(const Destination& server) const {
    const std::string key = reversed(server.host);
    const bool is_pattern = key.ends_with('*');
    const std::string first = is_pattern ? key.substr(0, key.size() - 1) : key;
    for (auto each = servers_of_others_.lower_bound(first);
         each != servers_of_others_.end() &&
         (is_pattern ? each->first.starts_with(first) : each->first == key);
         ++each) {
      if (each->second.has_port_of(server)) return true;
    }
    return false;
  }

 private:
  static std::string reversed(const std::string& host) { return {host.rbegin(), host.rend()}; }

  RegionalHostNames regional_;
  std::map<std::string, Owner> hosts_;
  std::set<std::string> names_of_others_;
  // The keys are reversed hosts, so that the hosts of a domain are adjacent.
  std::multimap<std::string, Destination> servers_of_others_;
};

// Checks the change of one site.
class SiteChangeChecker {
 public:
  SiteChangeChecker(const FleetConfig& fleet, const FleetOwnership& ownership, const SiteConfig& before,
                    const SiteConfig& after)
      : fleet_(fleet), ownership_(ownership), before_(before), after_(after), uses_(all_uses(after)) {
    SiteConfig defaults;
    defaults.health_check.emplace();
    if (fleet.site_defaults) apply_site_overrides(*fleet.site_defaults->settings, defaults);
    for (const ResourceUse& use : find_resource_uses(defaults, {Reach::kCapacity})) grant(use);
    for (const ResourceUse& use : all_uses(before)) grant(use);
    shares_origin_ = std::ranges::any_of(uses_, [&](const ResourceUse& use) {
      return is_origin(use) && ownership.is_server_of_other(Destination(use.value));
    });
  }

  std::string forbidden_change() {
    if (before_.hosts != after_.hosts) return "change a site's `hosts`";
    if (before_.confine ? !after_.confine || after_.confine->networks != before_.confine->networks
                        : after_.confine && !after_.confine->networks.empty())
      return "remove `confine`, or change its networks";
    for (const ResourceUse& use : uses_) {
      if (!granted_.insert(identity(use)).second || is_allowed(use)) continue;
      std::string action = "make a site use " + use.value;
      action.append(" as ").append(use.key);
      if (use.reach == Reach::kDestination)
        action +=
            ". A new destination needs `confine: {}` in the site, and must be a public server of its own";
      return action;
    }
    if (!keeps_credential_bindings(before_, after_))
      return "change where a secret, a client certificate or a bucket's credentials are sent, or how that "
             "server is verified";
    return {};
  }

 private:
  using Owner = FleetOwnership::Owner;

  static std::vector<ResourceUse> all_uses(const SiteConfig& site) {
    using enum Reach;
    return find_resource_uses(site, {kName, kDestination, kFile, kSecret, kCapacity});
  }
  static bool is_origin(const ResourceUse& use) { return use.key.ends_with("origins.url"); }
  // A value may move between the site, its rules and their further attempts. Capacity that a rule has stays
  // with the requests of that rule.
  static std::string identity(const ResourceUse& use) {
    constexpr std::string_view kNext = "on_response.next.";
    std::string text = use.key.substr(use.key.starts_with(kNext) ? kNext.size() : 0) + "\n" + use.value;
    return use.reach == Reach::kCapacity && use.rule != nullptr ? text + rule_scope(*use.rule) : text;
  }
  void grant(const ResourceUse& use) {
    granted_.insert(identity(use));
    if (use.reach == Reach::kCapacity && use.rule == nullptr) capacities_.push_back(use);
  }

  bool is_allowed(const ResourceUse& use) const {
    if (use.reach == Reach::kName) return is_name_allowed(use);
    if (use.reach == Reach::kDestination) return is_destination_allowed(use);
    return use.reach == Reach::kCapacity && std::ranges::any_of(capacities_, [&](const ResourceUse& most) {
             return most.key == use.key &&
                    (most.value == use.value || (use.amount && use.amount < most.amount));
           });
  }

  bool is_name_allowed(const ResourceUse& use) const {
    const auto for_all_hosts = [&](const auto& holds) { return std::ranges::all_of(after_.hosts, holds); };
    if (use.key == "region_redirect.host")
      return for_all_hosts([&](const HostPattern& host) { return are_regional_names_allowed(host); });
    if (use.key == "https.hsts_subdomains") {
      return use.value == show(Flag{}, false) || for_all_hosts([&](const HostPattern& host) {
               return !ownership_.has_other_host_below(host.name);
             });
    }
    // The other keys name a virtual host. A server of several sites may have names that no site mentions.
    if (use.key.ends_with("host_header") && (use.value == "client" || use.value == "origin")) {
      return !shares_origin_ || (use.value == "client" && for_all_hosts([](const HostPattern& host) {
                                   return host.kind == HostPattern::Kind::kExact;
                                 }));
    }
    const std::string name = Destination(use.value).host;
    const Owner owner = ownership_.owner_of_host(name);
    return !ownership_.is_name_of_other(name) && owner != Owner::kOther &&
           (owner == Owner::kTenant || !shares_origin_);
  }

  bool are_regional_names_allowed(const HostPattern& host) const {
    const std::string suffix = region_host_suffix(after_, host);
    if (suffix.empty()) return true;
    // A name beside the host, such as eu-a.test for a.test, may belong to anybody.
    const bool is_below_host = suffix == "." + host.name;
    const auto is_free = [&](const std::string& region) {
      const Owner owner = ownership_.owner_of_host(region + suffix);
      return owner == Owner::kTenant || (owner == Owner::kNobody && is_below_host);
    };
    return is_free("a-future-region") &&
           std::ranges::all_of(fleet_.regions, is_free, &FleetRegionConfig::name);
  }

  bool is_destination_allowed(const ResourceUse& use) const {
    if (use.key == "confine.networks" || (use.key == "on_response.follow" && use.value == "self"))
      return true;
    // Only an edge knows where a name or a redirect leads, so it must enforce the limit on each connection.
    const Destination server(use.value);
    if (!after_.confine || server.port == 0) return false;
    if (server.address.is_valid() && !is_public_or_listed(server.address, after_.confine->networks))
      return false;
    return !ownership_.is_server_of_other(server) && ownership_.owner_of_host(server.host) != Owner::kOther;
  }

  const FleetConfig& fleet_;
  const FleetOwnership& ownership_;
  const SiteConfig& before_;
  const SiteConfig& after_;
  const std::vector<ResourceUse> uses_;  // of `after_`
  std::set<std::string> granted_;        // the identities of the old uses, and of those checked so far
  std::vector<ResourceUse> capacities_;  // the values of the old site itself, and the defaults
  bool shares_origin_ = false;
};

}  // namespace

// Compares values and not diff_fleet_configs(), whose text hides some changes: the order of origins, and a
// literal "{ secret: NAME }" that becomes a reference.
std::string forbidden_tenant_change(const FleetConfig& before, const FleetConfig& after,
                                    const std::function<bool(std::string_view)>& owns) {
  constexpr const char* kOtherParts =
      "change other parts of the configuration. Send only its sites, as `meridian config show` prints them";
  if (!is_same_apart_from_sites(before, after)) return kOtherParts;
  if (before.sites.size() != after.sites.size()) return "add or remove a site";
  // Other sites come first. Otherwise the kind of refusal would confirm a guess at some of them.
  std::vector<std::size_t> changed;
  for (std::size_t i = 0; i < before.sites.size(); ++i) {
    if (is_same_site(before.sites[i], after.sites[i])) continue;
    if (!owns(before.sites[i].name)) return kOtherParts;
    changed.push_back(i);
  }
  const FleetOwnership ownership(before, owns);
  for (const std::size_t i : changed) {
    if (before.sites[i].name != after.sites[i].name) return "add, remove or move a site";
    std::string action =
        SiteChangeChecker(before, ownership, before.sites[i], after.sites[i]).forbidden_change();
    if (!action.empty()) return action;
  }
  return {};
}

}  // namespace meridian::config

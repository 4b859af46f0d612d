#include "control-plane/cli/dns/octodns.h"

#include <algorithm>
#include <map>
#include <set>
#include <vector>

namespace meridian::cli::dns_export {
namespace {

// A comparator for natural sort order, in which runs of digits compare as numbers. octoDNS's YamlProvider
// rejects keys in any other order.
struct NaturalOrder {
  static std::string padded(std::string_view text) {
    constexpr std::size_t kLongestLabel = 63;
    std::string key;
    while (!text.empty()) {
      const std::size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
      if (digits > 0) key.append(1, '\1').append(kLongestLabel - std::min(digits, kLongestLabel), '0');
      key.append(text.substr(0, std::max<std::size_t>(digits, 1)));
      text.remove_prefix(std::max<std::size_t>(digits, 1));
    }
    return key;
  }
  bool operator()(const std::string& a, const std::string& b) const {
    return std::pair(padded(a), a) < std::pair(padded(b), b);
  }
};
using YamlEntries = std::map<std::string, std::string, NaturalOrder>;

// Returns the rule's octoDNS geo code, or "" for Kosovo, which octoDNS does not know. octoDNS places three
// territories in a different continent.
std::string octodns_geo(const GeoDnsRule& rule) {
  if (rule.country == "XK") return {};
  std::string code = rule.country == "CC" || rule.country == "CX" ? "AS"
                     : rule.country == "GS"                       ? "SA"
                                                                  : rule.continent;
  if (!rule.country.empty()) code.append("-").append(rule.country);
  if (!rule.state.empty()) code.append("-").append(rule.state);
  return code;
}

// Writes one dynamic record. All values come from a checked configuration, so none needs escaping.
class DynamicRecord {
 public:
  DynamicRecord(const DnsExportPlan& plan, const SiteDnsPlan& site, std::string type,
                DnsExportPlan::AddressKind kind)
      : plan_(plan), site_(site), type_(std::move(type)), kind_(kind) {}

  std::string write(const GeoSteeredDnsName& name) {
    const std::string rules = write_rules(name.rules);
    std::string text = "- dynamic:\n    pools:\n";
    for (const auto& [pool, body] : pools_) text.append("      '").append(pool).append("':\n").append(body);
    text += "    rules:\n" + rules + "  octodns:\n    healthcheck:\n      host: '" + site_.check_host +
            "'\n      path: '" + site_.check_path + "'\n      port: " + std::to_string(plan_.settings.port) +
            "\n      protocol: " + (plan_.settings.uses_https ? "HTTPS" : "HTTP") +
            "\n  ttl: " + std::to_string(plan_.ttl_s) + "\n  type: " + type_ + "\n";
    // Write the record's top-level values, which are its default answer. DNS providers return them when every
    // address pool of the record is unhealthy.
    const std::vector<WeightedAddress> last =
        assign_address_weights(plan_, name.rules.back().chain.front(), {kind_});
    if (type_ == "CNAME") return text + "  value: " + quoted(last.front()) + "\n";
    text += "  values:\n";
    for (const WeightedAddress& value : last) text.append("  - ").append(quoted(value)).append("\n");
    return text;
  }

 private:
  std::string quoted(const WeightedAddress& value) const {
    return "'" + value.value + (type_ == "CNAME" ? ".'" : "'");
  }

  // Adds one octoDNS address pool for each step of the failover chain, each falling back to the next. Returns
  // the first pool's name. `variant` is hashed into that name, so that the caller can create copies of the
  // first pool.
  std::string add_chain(const FailoverChain& chain, int variant) {
    std::string name;
    for (std::size_t i = chain.size(); i-- > 0;) {
      std::string body = name.empty() ? "" : "        fallback: '" + name + "'\n";
      body += "        values:\n";
      for (const WeightedAddress& value : assign_address_weights(plan_, chain[i], {kind_})) {
        body.append("        - value: ").append(quoted(value)).append("\n");
        if (value.weight != 1)
          body.append("          weight: ").append(std::to_string(value.weight)).append("\n");
      }
      name = make_hashed_dns_label(chain[i].size() == 1 ? chain[i].front().region : "shared",
                                   body + std::to_string(i == 0 ? variant : 0));
      pools_[name] = body;
    }
    return name;
  }

  // Returns the YAML for the geolocation rules. octoDNS imposes two constraints:
  // - Narrow locations must come before broad ones, so the order is states, countries, continents.
  // - Only one rule with `geos` may refer to each address pool. So locations of one level that have the same
  //   failover chain share a rule. If another level uses that chain too, it gets a copy of the pool.
  std::string write_rules(const std::vector<GeoDnsRule>& rules) {
    std::string text;
    std::set<std::string> used;
    for (int breadth = 0; breadth < rules.back().geographic_breadth(); ++breadth) {
      std::map<FailoverChain, std::string> geos;
      for (const GeoDnsRule& rule : rules) {
        const std::string code = rule.geographic_breadth() == breadth ? octodns_geo(rule) : "";
        if (!code.empty()) geos[rule.chain].append("      - '").append(code).append("'\n");
      }
      for (const auto& [chain, lines] : geos) {
        std::string pool;
        for (int variant = 0; pool.empty() || !used.insert(pool).second; ++variant)
          pool = add_chain(chain, variant);
        text.append("    - geos:\n").append(lines).append("      pool: '").append(pool).append("'\n");
      }
    }
    return text + "    - pool: '" + add_chain(rules.back().chain, 0) + "'\n";
  }

  const DnsExportPlan& plan_;
  const SiteDnsPlan& site_;
  const std::string type_;
  const DnsExportPlan::AddressKind kind_;
  YamlEntries pools_;
};

}  // namespace

Result<std::string> generate_octodns_zone(DnsExportPlan& plan) {
  const std::string& zone = plan.settings.zone;
  YamlEntries names;
  for (const SiteDnsPlan& site : plan.sites) {
    std::vector<std::pair<std::string, DnsExportPlan::AddressKind>> types;
    if (plan.all_regions_have_addresses(site, &RegionAddresses::v4))
      types.emplace_back("A", &RegionAddresses::v4);
    if (plan.all_regions_have_addresses(site, &RegionAddresses::v6))
      types.emplace_back("AAAA", &RegionAddresses::v6);
    const bool needs_cname = types.empty();
    if (needs_cname && !plan.all_regions_have_addresses(site, &RegionAddresses::host_names)) {
      return make_export_error(
          "site " + site.name +
          ": some regions have only IP addresses and others only host names, which octoDNS "
          "cannot mix in one record; give each region a host name");
    }
    if (needs_cname)
      types.emplace_back("CNAME", &RegionAddresses::host_names);
    else if (plan.any_region_has_addresses(site, &RegionAddresses::host_names))
      plan.warnings.push_back("site " + site.name +
                              ": all regions have IP addresses, so host names are left out");
    for (const GeoSteeredDnsName& name : site.names) {
      if (needs_cname && name.name == zone) {
        plan.warnings.push_back("site " + site.name + ": " + zone +
                                " is left out, because the apex of a zone cannot have a CNAME record");
        continue;
      }
      std::string& records =
          names[name.name == zone ? "" : name.name.substr(0, name.name.size() - zone.size() - 1)];
      for (const auto& [type, kind] : types) records += DynamicRecord(plan, site, type, kind).write(name);
      if (std::any_of(name.rules.begin(), name.rules.end(),
                      [](const GeoDnsRule& rule) { return rule.country == "XK"; }))
        plan.warnings.emplace_back(
            "octoDNS does not know the country XK, which is steered like its continent");
    }
  }
  if (names.empty())
    return make_export_error("only the apex is left to export, and it cannot have a CNAME record");
  std::string text = "# Generated by `meridian dns export` for the zone " + zone + ".\n---\n";
  for (const auto& [name, records] : names) text.append("'").append(name).append("':\n").append(records);
  return text;
}

}  // namespace meridian::cli::dns_export

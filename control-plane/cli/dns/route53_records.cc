#include "control-plane/cli/dns/route53_records.h"

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "lib/net/address.h"
#include "lib/wire/json.h"

namespace meridian::cli::dns_export {
namespace {

constexpr std::size_t kMaxWeightedRecords = 100;     // Route 53's limit per name and type
constexpr std::size_t kDefaultRecordQuota = 10'000;  // default record quota of a hosted zone
constexpr std::size_t kDefaultCheckQuota = 200;      // default health check quota of an AWS account
constexpr std::size_t kMaxNameBytes = 253;

using RecordFields = std::function<void(wire::JsonWriter&)>;

Route53RecordSet record_set(const std::string& name, const std::string& type, const std::string& identifier,
                            const RecordFields& fields) {
  Route53RecordSet set{name, type, identifier, {}};
  wire::JsonWriter json(set.json);
  json.begin_object().key("Name").string(name + ".").key("Type").string(type);
  json.key("SetIdentifier").string(identifier);
  fields(json);
  json.end_object();
  return set;
}

void write_alias(std::string_view zone, const std::string& target, bool inherits_health,
                 wire::JsonWriter& json) {
  json.key("AliasTarget").begin_object().key("HostedZoneId").string(zone).key("DNSName").string(target + ".");
  json.key("EvaluateTargetHealth").boolean(inherits_health).end_object();
}

// Builds the Route 53 records of one site and one record type: geolocation aliases, and the failover and
// weighted records that they point to.
//
// Each target record's name contains a hash of its content. A new export therefore creates new targets
// without modifying the old ones. Clients switch over when the geolocation aliases are updated.
class RecordTree {
 public:
  struct TreeInputs {
    const DnsExportPlan& plan;
    const Route53Settings& settings;
    const SiteDnsPlan& site;
    std::string subtree;
    std::string type;
    std::vector<DnsExportPlan::AddressKind> kinds;
  };
  RecordTree(TreeInputs parts, Route53Records& to) : parts_(std::move(parts)), to_(to) {}

  void add(const GeoSteeredDnsName& name) {
    for (const GeoDnsRule& rule : name.rules) {
      const std::string target = add_chain(rule.chain);
      const std::string place = !rule.state.empty()       ? "country " + rule.country + "-" + rule.state
                                : !rule.country.empty()   ? "country " + rule.country
                                : !rule.continent.empty() ? "continent " + rule.continent
                                                          : "default";
      const auto fields = [&](wire::JsonWriter& json) {
        json.key("GeoLocation").begin_object();
        if (rule.country.empty() && !rule.continent.empty())
          json.key("ContinentCode").string(rule.continent);
        else
          json.key("CountryCode").string(rule.country.empty() ? "*" : rule.country);
        if (!rule.state.empty()) json.key("SubdivisionCode").string(rule.state);
        json.end_object();
        write_alias(kZonePlaceholder, target, true, json);
      };
      to_.locations[name.name].push_back(record_set(name.name, parts_.type, "meridian " + place, fields));
    }
  }
  std::size_t largest_pool() const { return largest_pool_; }

 private:
  // Returns the DNS name for a failover or weighted record. The name starts with `height`, the record's level
  // in the alias tree: weighted records have 1, and an alias is higher than its targets. This lets stale
  // records be deleted from the top down.
  std::string inner_name(std::size_t height, const RegionPool& pool, const std::string& content) const {
    const std::string hint =
        std::to_string(height) + "-" + (pool.size() == 1 ? pool.front().region : "shared");
    return make_hashed_dns_label(hint, parts_.type + content) + "." + parts_.subtree;
  }

  std::string add_chain(const FailoverChain& chain) {
    std::string next = add_pool(chain.back());
    for (std::size_t i = chain.size() - 1; i-- > 0;) {
      const std::string primary = add_pool(chain[i]);
      const std::string name = inner_name(chain.size() - i, chain[i], primary + next);
      if (made_.insert(name).second) {
        add_failover(name, "PRIMARY", primary);
        add_failover(name, "SECONDARY", next);
      }
      next = name;
    }
    return next;
  }

  void add_failover(const std::string& name, const std::string& role, const std::string& target) {
    to_.inner.push_back(record_set(name, parts_.type, role, [&](wire::JsonWriter& json) {
      json.key("Failover").string(role);
      write_alias(kZonePlaceholder, target, true, json);
    }));
  }

  std::string add_pool(const RegionPool& pool) {
    const std::vector<WeightedAddress> values = assign_address_weights(parts_.plan, pool, parts_.kinds);
    largest_pool_ = std::max(largest_pool_, values.size());
    std::string content;
    for (const WeightedAddress& each : values)
      content.append(" ").append(each.value).append(" ").append(std::to_string(each.weight));
    std::string name = inner_name(1, pool, content);
    if (!made_.insert(name).second) return name;
    for (const WeightedAddress& each : values) {
      const auto alias = parts_.settings.alias_zones.find(each.value);
      const bool is_alias = parts_.type != "CNAME" && alias != parts_.settings.alias_zones.end();
      const auto fields = [&](wire::JsonWriter& json) {
        json.key("Weight")
            .number(each.weight)
            .key("HealthCheckId")
            .string("@" + add_health_check(each) + "@");
        if (is_alias) return write_alias(alias->second, each.value, false, json);
        json.key("TTL").number(parts_.plan.ttl_s).key("ResourceRecords").begin_array();
        json.begin_object().key("Value").string(each.value).end_object().end_array();
      };
      to_.inner.push_back(
          record_set(name, parts_.type, make_hashed_dns_label(each.value, each.value), fields));
      to_.inner.back().characters = each.value.size();
    }
    return name;
  }

  // Adds a Route 53 health check for `target`, and returns its key in Route53Records::health_checks. If the
  // target is an IP address, the check has no domain name. Route 53 then sends the IP address as the Host
  // header, which tells the edge which address is being checked.
  std::string add_health_check(const WeightedAddress& target) {
    const DnsExportSettings& settings = parts_.plan.settings;
    const bool is_ip = SocketAddress::from_ip(target.value, 0).has_value();
    std::string config;
    wire::JsonWriter json(config);
    json.begin_object().key("Type").string(settings.uses_https ? "HTTPS" : "HTTP");
    json.key(is_ip ? "IPAddress" : "FullyQualifiedDomainName").string(target.value);
    json.key("Port").number(settings.port).key("ResourcePath").string(parts_.site.check_path);
    if (settings.uses_https) json.key("EnableSNI").boolean(!is_ip);
    json.key("RequestInterval").number(10).key("FailureThreshold").number(2).end_object();
    // Derive the health check's CallerReference (Route 53's idempotency key) from its settings. Route 53
    // returns the existing check for a repeated reference, so applying an export twice creates no duplicates.
    std::string key =
        make_hashed_dns_label(target.region, config + settings.zone + parts_.settings.reference);
    to_.health_checks[key] =
        R"({"CallerReference":"meridian-)" + key + R"(","HealthCheckConfig":)" + config + "}\n";
    return key;
  }

  const TreeInputs parts_;
  Route53Records& to_;
  std::set<std::string> made_;
  std::size_t largest_pool_ = 0;
};

using RecordTypes = std::map<std::string, std::vector<DnsExportPlan::AddressKind>>;

// Chooses the site's record types. A host name becomes an alias if its hosted zone ID is known. A CNAME needs
// no ID, but is not allowed at the zone apex or alongside address records.
Result<RecordTypes> record_types(DnsExportPlan& plan, const Route53Settings& settings,
                                 const SiteDnsPlan& site) {
  RecordTypes types;
  std::string unknown;
  for (const std::string& region : site.regions) {
    for (const std::string& host : plan.regions.at(region).host_names) {
      if (!settings.alias_zones.contains(host)) unknown = host;
    }
  }
  if (!unknown.empty()) {
    const auto is_apex = [&](const GeoSteeredDnsName& name) { return name.name == plan.settings.zone; };
    const bool has_apex = std::any_of(site.names.begin(), site.names.end(), is_apex);
    if (!has_apex && !plan.any_region_has_addresses(site, &RegionAddresses::v4) &&
        !plan.any_region_has_addresses(site, &RegionAddresses::v6)) {
      types["CNAME"].push_back(&RegionAddresses::host_names);
      return types;
    }
    return make_export_error("site " + site.name + ": a CNAME record cannot stand " +
                             (has_apex ? "at the apex of the zone" : "beside IP addresses") +
                             "; give --alias " + unknown +
                             "=ID with the CanonicalHostedZoneId of that AWS load balancer");
  }
  const auto has_v4 = [&](const std::string& name) {
    return !plan.regions.at(name).v4.empty() || !plan.regions.at(name).host_names.empty();
  };
  if (std::all_of(site.regions.begin(), site.regions.end(), has_v4))
    types["A"] = {&RegionAddresses::v4, &RegionAddresses::host_names};
  if (plan.all_regions_have_addresses(site, &RegionAddresses::v6))
    types["AAAA"] = {&RegionAddresses::v6};
  else if (plan.any_region_has_addresses(site, &RegionAddresses::v6))
    plan.warnings.push_back("site " + site.name +
                            " gets no AAAA records, because a region has no IPv6 address");
  if (types.empty())
    return make_export_error("site " + site.name + ": its regions have no address family in common");
  return types;
}

}  // namespace

Result<Route53Records> build_route53_records(DnsExportPlan& plan, const Route53Settings& settings) {
  Route53Records records;
  for (const SiteDnsPlan& site : plan.sites) {
    const Result<RecordTypes> types = record_types(plan, settings, site);
    if (!types) return Failure(types.error());
    // Choose the subdomain for the site's failover and weighted records. Derive it from the site's host name
    // rather than the site name, because two fleets in one DNS zone may use the same site name.
    const std::string subtree =
        make_hashed_dns_label("", site.check_host) + "._meridian." + plan.settings.zone;
    records.subtrees.push_back(subtree);
    for (const auto& [type, kinds] : *types) {
      RecordTree tree({plan, settings, site, subtree, type, kinds}, records);
      for (const GeoSteeredDnsName& name : site.names) tree.add(name);
      if (tree.largest_pool() > kMaxWeightedRecords) {
        return make_export_error("site " + site.name + ": its regions have " +
                                 std::to_string(tree.largest_pool()) + " addresses, and Route 53 allows " +
                                 std::to_string(kMaxWeightedRecords) + " weighted records for a name");
      }
    }
  }
  for (const Route53RecordSet& set : records.inner) {
    if (set.name.size() > kMaxNameBytes)
      return make_export_error("the zone's name is too long for " + set.name);
  }
  if (records.health_checks.size() > kDefaultCheckQuota) {
    plan.warnings.push_back(std::to_string(records.health_checks.size()) +
                            " health checks exceed the default quota of " +
                            std::to_string(kDefaultCheckQuota) + "; see --shared-checks");
  }
  std::size_t count = records.inner.size();
  for (const auto& [name, sets] : records.locations) count += sets.size();
  if (count > kDefaultRecordQuota) {
    plan.warnings.push_back(std::to_string(count) + " records exceed a hosted zone's default quota of " +
                            std::to_string(kDefaultRecordQuota) +
                            "; ask AWS to raise it before you apply them");
  }
  return records;
}

}  // namespace meridian::cli::dns_export

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <unordered_set>
#include <vector>

#include "config/check/check_parts.h"
#include "config/derived/regional_host_names.h"
#include "config/derived/zone_layout.h"
#include "config/derived/zone_names.h"
#include "lib/base/work_budget.h"

namespace meridian::config {
namespace {

// A map keyed by a DNS name in wire format.
template <class Value>
using ByDnsName = std::map<std::string, Value, std::less<>>;

bool is_address_type(dns::Type type) { return type == dns::Type::kA || type == dns::Type::kAaaa; }

// Builds the layout of the DNS zones and reports their errors. Validation and the name server share this
// code, so they interpret names identically. Single use.
class ZoneLayoutBuilder {
 public:
  ZoneLayoutBuilder(const FleetConfig& config, Diagnostics& problems)
      : config_(config), steering_(*config.steering), problems_(problems) {}

  DnsZoneLayout build() {
    if (!add_zones()) return {};
    read_owners(steering_.records, zone_name(steering_), "steering.records");
    for (std::size_t i = 0; i < steering_.zones.size(); ++i)
      read_owners(steering_.zones[i].records, layout_.additional_zones[i],
                  config_path_with_index("steering.zones", i) + ".records");
    add_name_servers();
    for (std::size_t i = 0; i < config_.sites.size(); ++i) add_site_name(i);
    for (const OwnedRecord& record : records_) claim_for_record(record);
    for (std::size_t i = 0; i < config_.sites.size(); ++i) add_hosts(i);
    for (const OwnedRecord& record : records_) add_record(record);
    return std::move(layout_);
  }

 private:
  // The configuration paths that define records for one DNS name; each is empty if there is none.
  struct NameDefinitions {
    // The configuration path, such as "sites[0]", of the site or name server that supplies this name's
    // addresses.
    std::string addresses;
    std::string address_record;  // configuration path of an A or AAAA record, such as "steering.records[2]"
    std::string alias;
    std::string record;  // configuration path of a record of any type except CNAME
    const SiteConfig* site = nullptr;
  };
  struct OwnedRecord {
    const DnsRecordConfig* config;
    dns::DomainName zone;
    dns::DomainName owner;
    dns::Type type;
    std::string path;
  };

  bool add_zone(const std::string& text, const std::string& path) {
    const Result<dns::DomainName> zone = dns::DomainName::parse(text);
    if (!zone || zone->is_root()) {
      problems_.add_invalid_value(path, quote_for_error_message(text),
                                  "a domain name such as cdn.example.test");
      return false;
    }
    const auto [first, is_new] = zones_.emplace(zone->wire_format(), path);
    if (!is_new)
      problems_.add_error(path,
                          "zone " + quote_for_error_message(text) + " is already used by " + first->second);
    definitions_for(*zone).record = path;
    zone_texts_.push_back(zone->to_string());
    return is_new;
  }

  bool add_zones() {
    bool are_valid = add_zone(steering_.zone, "steering.zone");
    for (std::size_t i = 0; i < steering_.zones.size(); ++i) {
      if (add_zone(steering_.zones[i].name, config_path_with_index("steering.zones", i) + ".name"))
        layout_.additional_zones.push_back(*dns::DomainName::parse(steering_.zones[i].name));
      else
        are_valid = false;
    }
    if (are_valid && !parse_zone_contact(steering_))
      problems_.add_invalid_value("steering.contact", quote_for_error_message(steering_.contact),
                                  "a mail address without a dot before the @");
    return are_valid;
  }

  // Returns the innermost zone that contains the name, in wire format; empty if there is none.
  std::string_view find_enclosing_zone(std::string_view name) const {
    while (name.size() > 1 && !zones_.contains(name)) name = dns::parent_domain(name);
    return name.size() > 1 ? name : std::string_view();
  }

  // Returns the configuration path of the outermost NS record that delegates the name, or "" if there is
  // none.
  std::string find_delegation_path(std::string_view name) const {
    std::string path;
    for (; name.size() > 1 && !zones_.contains(name); name = dns::parent_domain(name)) {
      if (const auto found = delegations_.find(name); found != delegations_.end()) path = found->second;
    }
    return path;
  }

  NameDefinitions& definitions_for(const dns::DomainName& name) {
    return uses_[std::string(name.wire_format())];
  }

  void read_owners(const std::vector<DnsRecordConfig>& records, const dns::DomainName& zone,
                   const std::string& list) {
    for (std::size_t i = 0; i < records.size(); ++i) {
      const std::string& text = records[i].name;
      const std::string path = config_path_with_index(list, i), name_path = path + ".name";
      const dns::Type type = to_dns_type(records[i].type);
      const Result<dns::DomainName> owner = dns::DomainName::parse_owner_name(text, zone);
      if (!owner) {
        problems_.add_invalid_value(name_path, quote_for_error_message(text),
                                    "@, or a name such as _acme-challenge.shop or *.shop");
      } else if (!owner->is_within(zone)) {
        problems_.add_error(name_path,
                            quote_for_error_message(text) + " lies outside of the zone " + zone.to_string());
      } else if (const std::string_view inner = find_enclosing_zone(owner->wire_format());
                 inner != zone.wire_format()) {
        problems_.add_error(name_path, quote_for_error_message(text) + " lies in the zone of " +
                                           zones_.find(inner)->second +
                                           ": move the record there, or remove it if it delegates that zone");
      } else if (type == dns::Type::kNs && *owner == zone) {
        problems_.add_error(path, "the NS records of the zone itself come from `steering.name_servers`");
      } else if (type == dns::Type::kNs && owner->is_wildcard()) {
        problems_.add_error(name_path, "a wildcard cannot be delegated");
      } else {
        if (type == dns::Type::kNs) delegations_.emplace(owner->wire_format(), path);
        warn_of_repeated_zone(text, zone, name_path);
        records_.push_back({&records[i], zone, *owner, type, path});
      }
    }
  }

  void warn_of_repeated_zone(const std::string& text, const dns::DomainName& zone, const std::string& path) {
    const Result<dns::DomainName> absolute = dns::DomainName::parse_owner_name(text, dns::DomainName());
    if (text.ends_with('.') || !absolute || !absolute->is_within(zone)) return;
    problems_.warn(path, quote_for_error_message(text) + " has no final dot, so it means " +
                             absolute->to_string() + "." + zone.to_string());
  }

  void add_name_servers() {
    if (steering_.name_servers.empty())
      problems_.add_error("steering.name_servers", "must name the nodes of meridian-dns, as `zone` is set");
    for (std::size_t i = 0; i < steering_.name_servers.size(); ++i) {
      const NameServerConfig& server = steering_.name_servers[i];
      const std::string path = config_path_with_index("steering.name_servers", i);
      const Result<dns::DomainName> name = dns::DomainName::parse(server.name);
      if (!name) {
        problems_.add_invalid_value(path + ".name", quote_for_error_message(server.name),
                                    "a domain name such as ns1.cdn.example.test");
        continue;
      }
      const bool is_served = !find_enclosing_zone(name->wire_format()).empty();
      if (is_served == server.addresses.empty()) {
        problems_.add_error(path + ".addresses",
                            is_served ? "must be set, as the name lies within the zone"
                                      : "must not be set, as the name lies outside of the zone");
      }
      if (is_served) claim_addresses(*name, path);
    }
  }

  // Records that `name` resolves to the addresses of the site or name server at configuration path `path`.
  // Reports an error if the name is delegated or already has addresses.
  void claim_addresses(const dns::DomainName& name, const std::string& path) {
    const std::string name_path = path + ".name";
    std::string& addresses = definitions_for(name).addresses;
    if (problems_.has_error_at(name_path)) return;
    if (const std::string delegation = find_delegation_path(name.wire_format()); !delegation.empty())
      problems_.add_error(name_path,
                          name.to_string() + " is delegated to other name servers by " + delegation);
    else if (!addresses.empty())
      problems_.add_error(name_path, "the addresses of this name come from " + addresses);
    else
      addresses = path;
  }

  void add_steered_name(const dns::DomainName& name, std::size_t site, const std::string& region,
                        const std::string& path) {
    claim_addresses(name, path);
    definitions_for(name).site = &config_.sites[site];
    layout_.steered.push_back({name, site, region});
  }

  void add_site_name(std::size_t index) {
    const SiteConfig& site = config_.sites[index];
    const std::string path = config_path_with_index("sites", index);
    const Result<dns::DomainName> name = parse_name_in_zone(steering_, site.name);
    if (!name || site.name.ends_with('.')) {
      return problems_.add_error(path + ".name",
                                 quote_for_error_message(site.name) +
                                     " cannot be a name in `steering.zone`: set `name` to one, such as shop");
    }
    add_steered_name(*name, index, "", path);
    if (site.region_redirect.host.empty()) return;
    if (name->is_wildcard())
      return problems_.add_error(path + ".region_redirect", "needs a site whose `name` is not a wildcard");
    if (!spend_work(4000 * config_.regions.size(), "naming sites in each region")) return;
    for (const FleetRegionConfig& region : config_.regions) {
      if (const Result<dns::DomainName> in_region = dns::DomainName::parse(region.name, *name))
        add_steered_name(*in_region, index, region.name, path + ".region_redirect");
      else
        problems_.add_error(path + ".region_redirect",
                            "needs the name " + quote_for_error_message(region.name + "." + site.name) +
                                " in `steering.zone`, which is too long");
    }
  }

  void claim_for_record(const OwnedRecord& record) {
    const std::string& path = record.path;
    const std::string delegation = find_delegation_path(record.owner.wire_format());
    const bool is_at_cut = record.type == dns::Type::kNs &&
                           find_delegation_path(dns::parent_domain(record.owner.wire_format())).empty();
    if (!delegation.empty() && !is_at_cut && !is_address_type(record.type)) {
      return problems_.add_error(path, record.owner.to_string() + " is delegated to other name servers by " +
                                           delegation +
                                           "; allowed there: A and AAAA records of name servers (glue)");
    }
    NameDefinitions& uses = definitions_for(record.owner);
    const bool is_alias = record.type == dns::Type::kCname;
    const std::string& other = !uses.alias.empty()                  ? uses.alias
                               : is_alias && uses.addresses.empty() ? uses.record
                                                                    : uses.addresses;
    if ((is_alias || !uses.alias.empty()) && !other.empty())
      problems_.add_error(
          path, "an alias (CNAME) must be the only record of its name, which " + other + " has too");
    else if (is_address_type(record.type) && !uses.addresses.empty())
      problems_.add_error(path, "the addresses of this name come from " + uses.addresses);
    (is_alias ? uses.alias : uses.record) = path;
    if (is_address_type(record.type)) uses.address_record = path;
    if (record.type != dns::Type::kNs) return;
    if (const auto server = dns::DomainName::parse(record.config->value, record.zone))
      glue_.emplace(server->wire_format());
  }

  // A cheap test that excludes most hosts, of which there may be tens of thousands.
  bool may_be_in_a_zone(std::string_view host) const {
    return host.ends_with('.') || std::any_of(zone_texts_.begin(), zone_texts_.end(),
                                              [&](const std::string& zone) { return host.ends_with(zone); });
  }

  void add_hosts(std::size_t index) {
    const SiteConfig& site = config_.sites[index];
    for (std::size_t i = 0; i < site.hosts.size(); ++i) {
      const HostPattern& host = site.hosts[i];
      if (host.kind == HostPattern::Kind::kAny) continue;
      if (!records_.empty()) hosts_.insert(host.name);
      if (site.region_redirect.host.empty() && !may_be_in_a_zone(host.name)) continue;
      const std::string path = config_path_with_index(config_path_with_index("sites", index) + ".hosts", i);
      add_host(host.kind == HostPattern::Kind::kWildcard ? "*." + host.name : host.name, index, "", path);
      const std::string tail = region_host_suffix(site, host);
      if (tail.empty()) continue;
      if (!spend_work(4000 * config_.regions.size(), "naming sites in each region")) return;
      for (const FleetRegionConfig& region : config_.regions)
        add_host(region.name + tail, index, region.name, path);
    }
  }

  // Makes the name server answer queries for `host` with the addresses of the site's regions. Does nothing if
  // the host is outside the zones, or if other configured records take precedence.
  void add_host(const std::string& host, std::size_t site, const std::string& region,
                const std::string& path) {
    const Result<dns::DomainName> name = dns::DomainName::parse_owner_name(host, dns::DomainName());
    if (!name || find_enclosing_zone(name->wire_format()).empty()) return;
    const NameDefinitions& uses = definitions_for(*name);
    // Skip the host if it was already added for this site. Also skip it if it has a CNAME record, which
    // usually points to the site's own name in `steering.zone`.
    if (uses.site == &config_.sites[site] || !uses.alias.empty()) return;
    std::string winner = find_delegation_path(name->wire_format());
    if (winner.empty()) winner = uses.addresses.empty() ? uses.address_record : uses.addresses;
    if (winner.empty()) return add_steered_name(*name, site, region, path);
    problems_.warn(path, quote_for_error_message(host) + " is not steered for this site, because " + winner +
                             " takes precedence");
  }

  // Returns true if a record's target, such as "shop.challenges.test", must be read as an absolute name
  // although it has no final dot.
  //
  // Such a name is normally relative to the zone. But older releases read it as absolute in the CNAME and
  // HTTPS records of `steering.records`, and those configurations must keep working.
  bool is_absolute_without_dot(const OwnedRecord& record, std::string_view text) const {
    const bool is_released_form = record.path.starts_with("steering.records") &&
                                  (record.type == dns::Type::kCname || record.type == dns::Type::kHttps);
    const Result<dns::DomainName> absolute = dns::DomainName::parse(text);
    if (!is_released_form || !absolute || text.ends_with('.') || text.find('.') == std::string_view::npos)
      return false;
    const Result<dns::DomainName> relative = dns::DomainName::parse(text, record.zone);
    return !relative || *relative == record.owner || !uses_.contains(relative->wire_format()) ||
           !find_enclosing_zone(absolute->wire_format()).empty() || hosts_.contains(absolute->to_string());
  }

  void add_record(const OwnedRecord& record) {
    const std::string& value = record.config->value;
    const std::string path = record.path + ".value";
    const std::string_view target = dns::record_target_text(record.type, value);
    const bool lacks_dot = is_absolute_without_dot(record, target);
    const dns::DomainName origin = lacks_dot ? dns::DomainName() : record.zone;
    Result<std::string> data = dns::parse_record_data(record.type, value, origin);
    if (!data)
      return problems_.add_error(path,
                                 "found " + quote_for_error_message(value) + "; " + data.error().context);
    layout_.records.push_back({record.owner, record.type, record.config->ttl_s, *std::move(data)});
    if (lacks_dot) {
      problems_.warn(path, quote_for_error_message(target) +
                               " is read as an absolute name; write it with a final dot, or write " +
                               std::string(target) + "." + record.zone.to_string() +
                               ". for the name in this zone");
    } else if (!target.empty()) {
      check_target(record, target, path);
    } else if (!glue_.contains(record.owner.wire_format())) {
      if (const std::string delegation = find_delegation_path(record.owner.wire_format());
          !delegation.empty())
        problems_.warn(record.path,
                       "has no effect: " + delegation + " delegates the name, and no NS record needs it");
    }
  }

  // Returns the configuration paths that define records for `name` or for a wildcard that matches it; nullptr
  // if there are none.
  const NameDefinitions* find_definitions(std::string_view name) const {
    auto found = uses_.find(name);
    while (found == uses_.end() && name.size() > 1) {
      name = dns::parent_domain(name);
      found = uses_.find(std::string("\1*").append(name));
      if (uses_.contains(name)) break;
    }
    return found == uses_.end() ? nullptr : &found->second;
  }

  void check_target(const OwnedRecord& record, std::string_view text, const std::string& path) {
    const dns::DomainName target = *dns::DomainName::parse(text, record.zone);
    const NameDefinitions* const uses = find_definitions(target.wire_format());
    const bool is_delegation = record.type == dns::Type::kNs;
    const bool needs_host = is_delegation || record.type == dns::Type::kMx || record.type == dns::Type::kSrv;
    if (needs_host && SocketAddress::from_ip(text, 0)) {
      problems_.add_invalid_value(path, quote_for_error_message(text), "a host name, not an address");
    } else if (is_delegation && target.is_root()) {
      problems_.add_invalid_value(path, quote_for_error_message(text), "the name of a name server");
    } else if (is_delegation && target.is_within(record.owner) &&
               (uses == nullptr || uses->address_record.empty())) {
      problems_.add_error(
          path,
          target.to_string() + " lies in the delegated zone, so it needs an A or AAAA record here (glue)");
    } else if (needs_host && uses != nullptr && !uses->alias.empty()) {
      problems_.warn(path, target.to_string() + " is an alias (" + uses->alias +
                               "), which many clients do not follow here");
    } else if (!text.ends_with('.') && !uses_.contains(target.wire_format()) &&
               (text.find('.') != std::string_view::npos || uses == nullptr) &&
               find_delegation_path(target.wire_format()).empty()) {
      problems_.warn(path, quote_for_error_message(text) + " has no final dot, so it means " +
                               target.to_string() + ", which has no records of its own");
    }
  }

  const FleetConfig& config_;
  const SteeringConfig& steering_;
  Diagnostics& problems_;
  ByDnsName<std::string> zones_;        // configuration path of each zone
  ByDnsName<std::string> delegations_;  // configuration path of each delegation's first NS record
  ByDnsName<NameDefinitions> uses_;
  std::set<std::string, std::less<>> glue_;     // the targets of NS records, in wire format
  std::unordered_set<std::string_view> hosts_;  // host names of all sites; only records need them
  std::vector<std::string> zone_texts_;
  std::vector<OwnedRecord> records_;
  DnsZoneLayout layout_;
};

}  // namespace

void check_dns_zone_config(const FleetConfig& config, Diagnostics& problems) {
  if (!config.steering) return;
  if (!config.steering->zone.empty())
    ZoneLayoutBuilder(config, problems).build();
  else if (!config.steering->zones.empty())
    problems.add_error("steering.zones", "needs `steering.zone`, the zone that holds the names of the sites");
}

DnsZoneLayout build_zone_layout(const FleetConfig& config) {
  Diagnostics unread("");
  return ZoneLayoutBuilder(config, unread).build();
}

}  // namespace meridian::config

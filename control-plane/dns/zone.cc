#include "control-plane/dns/zone.h"

#include <algorithm>
#include <set>

namespace meridian::name_server {
namespace {

using dns::AnswerBuilder;
using dns::ResourceRecord;
using dns::Type;

std::uint16_t type_code(Type type) { return static_cast<std::uint16_t>(type); }

// Returns the addresses of the hosts that the records point to, each host once.
std::vector<const ResourceRecord*> addresses_of_targets(
    const std::vector<const ResourceRecord*>& records,
    const std::map<std::string_view, std::vector<const ResourceRecord*>>& addresses) {
  std::vector<const ResourceRecord*> found;
  std::set<std::string_view> hosts;
  for (const ResourceRecord* record : records) {
    const auto host = addresses.find(dns::record_target(*record));
    if (host != addresses.end() && hosts.insert(host->first).second)
      found.insert(found.end(), host->second.begin(), host->second.end());
  }
  return found;
}

}  // namespace

Zone::Zone(Contents contents) : contents_(std::move(contents)) {
  for (const Server& server : contents_.servers)
    contents_.records.insert(contents_.records.end(), server.addresses.begin(), server.addresses.end());
  RecordsByName addresses;
  for (const ResourceRecord& record : contents_.records) {
    if (record.type == Type::kA || record.type == Type::kAaaa)
      addresses[record.owner.wire_format()].push_back(&record);
  }
  std::vector<dns::DomainName> zones = contents_.further_zones;
  zones.push_back(contents_.name);
  // Build the negative answers and referrals first, because entries point to them.
  for (const dns::DomainName& zone : zones)
    negatives_[std::string(zone.wire_format())] = {
        AnswerBuilder(zone).add_authority(make_soa_record(zone)).finish(), zone.wire_format().size()};
  add_referrals(addresses);
  for (const dns::DomainName& zone : zones) add_apex_records(zone);
  add_static_records(addresses);
  for (const Site& site : contents_.sites)
    find_or_create_entry(site.name.wire_format()).steered = &contents_.steered[site.addresses];
  // The HINFO record holds two strings: "RFC8482" and an empty string.
  const ResourceRecord hint{contents_.name, Type::kHinfo, kServerTtl_s, std::string("\7RFC8482\0", 9)};
  any_query_answer_ = AnswerBuilder(contents_.name).add_answer(hint).finish();
}

ResourceRecord Zone::make_soa_record(const dns::DomainName& zone) const {
  const dns::DomainName& first = contents_.servers.empty() ? zone : contents_.servers.front().name;
  return {zone, Type::kSoa, contents_.ttl_s,
          dns::build_soa_data(first, contents_.contact, contents_.serial, contents_.ttl_s)};
}

// Returns the entry for a name, creating it and any empty non-terminals above it, up to the apex of the
// outermost zone.
Zone::Entry& Zone::find_or_create_entry(std::string_view name) {
  if (const auto known = entries_.find(name); known != entries_.end()) return known->second;
  Entry& made = entries_[std::string(name)];
  longest_name_bytes_ = std::max(longest_name_bytes_, name.size());
  if (const auto apex = negatives_.find(name); apex != negatives_.end()) {
    made.negative = &apex->second;
    for (std::string_view above = dns::parent_domain(name); above.size() > 1;
         above = dns::parent_domain(above)) {
      if (negatives_.contains(above)) find_or_create_entry(dns::parent_domain(name));
    }
    return made;
  }
  Entry& parent = find_or_create_entry(dns::parent_domain(name));
  made.negative = parent.negative;
  const auto delegation = referrals_.find(name);
  made.referral = delegation != referrals_.end() ? &delegation->second : parent.referral;
  if (name.starts_with("\1*")) parent.wildcard = &made;
  return made;
}

void Zone::add_referrals(const RecordsByName& addresses) {
  RecordsByName delegations;
  for (const ResourceRecord& record : contents_.records) {
    if (record.type == Type::kNs) delegations[record.owner.wire_format()].push_back(&record);
  }
  for (const auto& [name, servers] : delegations) {
    AnswerBuilder builder(servers.front()->owner);
    for (const ResourceRecord* server : servers) builder.add_authority(*server);
    // Add the glue records as mandatory: if they do not fit, the response is truncated and the client retries
    // over TCP (RFC 9471).
    for (const ResourceRecord* glue : addresses_of_targets(servers, addresses)) builder.add_additional(*glue);
    referrals_[std::string(name)] = {builder.finish(), name.size()};
  }
}

void Zone::add_apex_records(const dns::DomainName& zone) {
  Entry& apex = find_or_create_entry(zone.wire_format());
  apex.answers.emplace_back(type_code(Type::kSoa),
                            AnswerBuilder(zone).add_answer(make_soa_record(zone)).finish());
  if (contents_.servers.empty()) return;
  AnswerBuilder servers(zone);
  for (const Server& server : contents_.servers)
    servers.add_answer({zone, Type::kNs, kServerTtl_s, std::string(server.name.wire_format())});
  for (const Server& server : contents_.servers) {
    for (const ResourceRecord& address : server.addresses) servers.add_optional_additional(address);
  }
  apex.answers.emplace_back(type_code(Type::kNs), servers.finish());
}

void Zone::add_static_records(const RecordsByName& addresses) {
  std::map<std::pair<std::string_view, Type>, std::vector<const ResourceRecord*>> sets;
  for (const ResourceRecord& record : contents_.records)
    sets[{record.owner.wire_format(), record.type}].push_back(&record);
  for (const auto& [key, records] : sets) {
    const auto [name, type] = key;
    Entry& own = find_or_create_entry(name);
    if (own.referral != nullptr) continue;
    AnswerBuilder builder(records.front()->owner);
    for (const ResourceRecord* record : records) builder.add_answer(*record);
    // For MX and SRV targets, add only static addresses to the additional section. Geo-steered addresses
    // would make the whole answer depend on the client.
    if (type == Type::kMx || type == Type::kSrv) {
      for (const ResourceRecord* address : addresses_of_targets(records, addresses)) {
        if (find_or_create_entry(address->owner.wire_format()).referral == nullptr)
          builder.add_optional_additional(*address);
      }
    }
    if (type == Type::kCname)
      own.alias = builder.finish();
    else
      own.answers.emplace_back(type_code(type), builder.finish());
  }
}

}  // namespace meridian::name_server

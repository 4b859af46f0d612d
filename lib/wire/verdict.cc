#include "lib/wire/verdict.h"

#include <algorithm>
#include <array>
#include <tuple>
#include <type_traits>

#include "lib/wire/json_object_reader.h"
#include "lib/wire/names.h"
#include "lib/wire/site_traffic.h"
#include "lib/wire/text.h"

namespace meridian::wire {
namespace {

constexpr std::uint64_t kMaxAgainMs = 86'400'000;
constexpr std::array<std::string_view, 3> kStates = {"up", "ill", "dead"};
constexpr std::array<std::string_view, 3> kAddressStates = {"draining", "failing", "dead"};
constexpr std::size_t kMaxHostBytes = 255;

constexpr std::array<std::string_view, 5> kPathStates = {"unknown", "steady", "changing", "lossy", "failing"};
constexpr std::array<std::string_view, 4> kConnectivities = {"clients-lose-packets", "isolated", "unknown",
                                                             "good"};
constexpr ByFamily<std::string_view> kFamilyKeys = {"ipv4", "ipv6"};
constexpr ByFamily<std::string_view> kAddressKeys = {"address", "address6"};
constexpr ByFamily<std::string_view> kClosedKeys = {"closed4", "closed6"};

template <class Value, class Names>
void write_by_family(const ByFamily<Value>& values, const Names& names, JsonWriter& to) {
  for (std::size_t i = 0; i < values.size(); ++i) {
    if (i == 0 || values[i] != Value::kUnknown)
      to.key(kFamilyKeys[i]).string(names[static_cast<std::size_t>(values[i])]);
  }
}

// Reads a value of a later release as kUnknown.
template <class Value, class Names>
ByFamily<Value> read_by_family(JsonObjectReader& fields, const Names& names) {
  ByFamily<Value> values = {};
  for (std::size_t i = 0; i < values.size(); ++i) {
    const auto found = std::find(names.begin(), names.end(), fields.read_string_or(kFamilyKeys[i], "", 32));
    values[i] = found == names.end() ? Value::kUnknown : static_cast<Value>(found - names.begin());
  }
  return values;
}

RegionHealthState read_state(JsonObjectReader& fields) {
  const std::string text = fields.read_string("state", 1, 8);
  const auto* const found = std::find(kStates.begin(), kStates.end(), text);
  if (found != kStates.end()) return static_cast<RegionHealthState>(found - kStates.begin());
  fields.report_invalid("state", "must be up, ill or dead");
  return RegionHealthState::kUp;
}

std::vector<std::string> read_addresses(JsonObjectReader& fields, std::string_view name) {
  std::vector<std::string> addresses;
  const Json* const list = fields.read_array(name, kMaxFaults);
  for (std::size_t i = 0; list != nullptr && i < list->items().size(); ++i) {
    const Json& item = list->items()[i];
    if (!item.is_kind(Json::Kind::kString) || item.text().empty() || item.text().size() > kMaxHostBytes)
      fields.report_invalid(name, "must be IP addresses or host names");
    addresses.push_back(item.text());
  }
  return addresses;
}

void write_addresses(std::string_view name, const std::vector<std::string>& addresses, JsonWriter& to) {
  if (addresses.empty()) return;
  to.key(name).begin_array();
  for (std::size_t i = 0; i < std::min(addresses.size(), kMaxFaults); ++i) to.string(addresses[i]);
  to.end_array();
}

std::uint16_t read_port(JsonObjectReader& fields) {
  return static_cast<std::uint16_t>(fields.read_number("port", UINT16_MAX));
}

std::vector<PortPaths> read_port_paths(JsonObjectReader& outer, std::string_view name) {
  std::vector<PortPaths> ports;
  const Json* const list = outer.read_array(name, kMaxPortPaths);
  for (std::size_t i = 0; list != nullptr && i < list->items().size(); ++i) {
    JsonObjectReader fields(list->items()[i], std::string(name));
    fields.allow_unknown();
    ports.push_back({read_port(fields), read_by_family<PathState>(fields, kPathStates)});
    if (!fields.finish_validation()) outer.report_invalid(name, "has a malformed entry");
  }
  return ports;
}

void write_port_paths(std::string_view name, const std::vector<PortPaths>& ports, JsonWriter& to) {
  if (ports.empty()) return;
  to.key(name).begin_array();
  for (std::size_t i = 0; i < std::min(ports.size(), kMaxPortPaths); ++i) {
    to.begin_object().key("port").number(ports[i].port);
    write_by_family(ports[i].paths, kPathStates, to);
    to.end_object();
  }
  to.end_array();
}

std::vector<AddressFault> read_faults(JsonObjectReader& outer) {
  std::vector<AddressFault> faults;
  const Json* const list = outer.read_array("faults", kMaxFaults);
  for (std::size_t i = 0; list != nullptr && i < list->items().size(); ++i) {
    JsonObjectReader fields(list->items()[i], "faults");
    fields.allow_unknown();
    const std::string site = fields.read_string_or("site", "", kMaxSiteNameBytes);
    const std::string why = fields.read_string_or("why", "", kMaxEvidenceBytes);
    // Treat an unknown state from a later release as failing.
    const auto* const known =
        std::find(kAddressStates.begin(), kAddressStates.end(), fields.read_string("state", 1, 32));
    const AddressFaultState state = known == kAddressStates.end()
                                        ? AddressFaultState::kFailing
                                        : static_cast<AddressFaultState>(known - kAddressStates.begin());
    const std::uint16_t port = fields.has_member("port") ? read_port(fields) : 0;
    for (std::string& address : read_addresses(fields, "addresses"))
      faults.push_back({std::move(address), site, state, why, port});
    if (!fields.finish_validation() || faults.size() > kMaxFaults) {
      outer.report_invalid("faults", "has a malformed entry, or too many addresses");
      break;
    }
  }
  return faults;
}

// Writes a RegionHealthVote or a HealthObservation as a JSON object. Both have a region, a state and a
// reason; a HealthObservation also has per-address results.
template <class Item>
void write_item(const Item& item, JsonWriter& to) {
  to.begin_object().key("region").string(item.region).key("state").string(name_of(item.state));
  if (!item.why.empty()) to.key("why").string(truncate_utf8(item.why, kMaxEvidenceBytes));
  if constexpr (std::is_same_v<Item, HealthObservation>) {
    if (item.paths) write_by_family(*item.paths, kPathStates, to);
    write_port_paths("ports", item.worse_ports, to);
    if (item.faults) write_address_faults_json(*item.faults, to);
    write_addresses("abstains", item.abstains, to);
    write_addresses("dead", item.dead_addresses, to);
    if (item.is_recovering) to.key("recovering").boolean(true);
    if (item.probed.bits != 0) to.key("probed").number(item.probed.bits);
  }
  to.end_object();
}

template <class Item>
Result<Item> read_item(const Json& json, std::string_view what) {
  JsonObjectReader fields(json, std::string(what));
  fields.allow_unknown();
  Item item;
  item.region = read_edge_or_region_name(fields, "region");
  item.state = read_state(fields);
  item.why = fields.read_string_or("why", "", kMaxEvidenceBytes);
  if constexpr (std::is_same_v<Item, HealthObservation>) {
    if (fields.has_member("faults")) item.faults = read_faults(fields);
    if (fields.has_member(kFamilyKeys[0])) item.paths = read_by_family<PathState>(fields, kPathStates);
    if (fields.has_member("ports")) item.worse_ports = read_port_paths(fields, "ports");
    if (fields.has_member("abstains")) item.abstains = read_addresses(fields, "abstains");
    if (fields.has_member("dead")) item.dead_addresses = read_addresses(fields, "dead");
    item.is_recovering = fields.has_member("recovering") && fields.read_bool("recovering");
    item.probed.bits = fields.read_number_or("probed", 0);
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return item;
}

}  // namespace

std::string_view name_of(RegionHealthState state) { return kStates[static_cast<std::size_t>(state)]; }

std::string_view name_of(AddressFaultState state) { return kAddressStates[static_cast<std::size_t>(state)]; }

bool are_same_faults(const std::vector<AddressFault>& a, const std::vector<AddressFault>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(), [](const AddressFault& x, const AddressFault& y) {
    return x.address == y.address && x.site == y.site && x.state == y.state && x.port == y.port;
  });
}

void sort_and_dedup_faults(std::vector<AddressFault>& faults) {
  std::stable_sort(faults.begin(), faults.end(), [](const AddressFault& a, const AddressFault& b) {
    return std::tie(a.site, a.address, a.port, b.state) < std::tie(b.site, b.address, b.port, a.state);
  });
  const auto is_same = [](const AddressFault& a, const AddressFault& b) {
    return a.site == b.site && a.address == b.address && a.port == b.port;
  };
  faults.erase(std::unique(faults.begin(), faults.end(), is_same), faults.end());
  if (faults.size() > kMaxFaults) faults.resize(kMaxFaults);
}

bool is_same_observation(const HealthObservation& a, const HealthObservation& b) {
  if (a.region != b.region || a.state != b.state || a.paths != b.paths || a.worse_ports != b.worse_ports ||
      a.is_recovering != b.is_recovering)
    return false;
  return a.faults && b.faults ? are_same_faults(*a.faults, *b.faults) : a.faults == b.faults;
}

// Writes the "faults" array. Consecutive faults that differ only in the address share one JSON object.
void write_address_faults_json(const std::vector<AddressFault>& faults, JsonWriter& to) {
  to.key("faults").begin_array();
  const std::size_t count = std::min(faults.size(), kMaxFaults);
  for (std::size_t i = 0; i < count;) {
    const AddressFault& first = faults[i];
    const auto is_alike = [&](const AddressFault& other) {
      return other.site == first.site && other.state == first.state && other.why == first.why &&
             other.port == first.port;
    };
    to.begin_object().key("addresses").begin_array();
    for (; i < count && is_alike(faults[i]); ++i) to.string(faults[i].address);
    to.end_array();
    if (first.port != 0) to.key("port").number(first.port);
    if (!first.site.empty()) to.key("site").string(first.site);
    to.key("state").string(name_of(first.state));
    if (!first.why.empty()) to.key("why").string(truncate_utf8(first.why, kMaxEvidenceBytes));
    to.end_object();
  }
  to.end_array();
}

void write(const RegionHealthVote& vote, JsonWriter& to) { write_item(vote, to); }

void write(const ObserverHealthReport& view, JsonWriter& to) {
  to.begin_object().key("again_ms").number(view.next_report_within_ms).key("nodes").number(view.nodes);
  if (view.reaches_origin) to.key("reaches_origin").boolean(*view.reaches_origin);
  if (view.network) {
    write_by_family(view.network->connectivity, kConnectivities, to);
    if (view.network->location) to.key("location").string(*view.network->location);
    if (view.network->is_served_by_relays) to.key("relayed").boolean(true);
    if (view.network->is_merely_lossy) to.key("lossy").boolean(true);
    if (view.network->is_overloaded) to.key("overloaded").boolean(true);
    if (const ByFamily<bool> is_closed = view.network->is_closed; is_closed[0] || is_closed[1])
      to.key(is_closed[0] && is_closed[1] ? "closed" : kClosedKeys[is_closed[0] ? 0 : 1]).boolean(true);
    write_port_paths("clients", view.network->client_ports, to);
    for (std::size_t i = 0; i < kAddressKeys.size(); ++i) {
      const std::string& address = view.network->client_addresses[i];
      if (!address.empty() && address.size() <= kMaxHostBytes) to.key(kAddressKeys[i]).string(address);
    }
  }
  to.key("regions").begin_array();
  for (std::size_t i = 0; i < std::min(view.regions.size(), kMaxObservations); ++i)
    write_item(view.regions[i], to);
  to.end_array().end_object();
}

Result<ObserverHealthReport> parse_health_view(const Json& json) {
  JsonObjectReader fields(json, "sight");
  fields.allow_unknown();
  ObserverHealthReport view;
  view.next_report_within_ms = fields.read_number("again_ms", kMaxAgainMs);
  view.nodes = fields.read_number_or("nodes", 0);
  if (fields.has_member("reaches_origin")) view.reaches_origin = fields.read_bool("reaches_origin");
  if (fields.has_member(kFamilyKeys[0])) {
    view.network = ObserverNetwork{read_by_family<Connectivity>(fields, kConnectivities)};
    view.network->is_served_by_relays = fields.read_bool_or("relayed", false);
    view.network->is_merely_lossy = fields.read_bool_or("lossy", false);
    view.network->is_overloaded = fields.read_bool_or("overloaded", false);
    for (std::size_t i = 0; i < kClosedKeys.size(); ++i)
      view.network->is_closed[i] = fields.read_bool_or(kClosedKeys[i], fields.read_bool_or("closed", false));
    if (fields.has_member("clients")) view.network->client_ports = read_port_paths(fields, "clients");
    for (std::size_t i = 0; i < kAddressKeys.size(); ++i)
      view.network->client_addresses[i] = fields.read_string_or(kAddressKeys[i], "", kMaxHostBytes);
    if (fields.has_member("location")) {
      const bool is_named = !fields.read_string("location", 0, kMaxRegionBytes).empty();
      view.network->location = is_named ? read_edge_or_region_name(fields, "location") : "";
    }
  }
  const Json* const regions = fields.read_array("regions", kMaxObservations);
  for (std::size_t i = 0; regions != nullptr && i < regions->items().size(); ++i) {
    Result<HealthObservation> seen = read_item<HealthObservation>(regions->items()[i], "sight.regions");
    if (!seen) return Failure(seen.error());
    view.regions.push_back(*std::move(seen));
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return view;
}

void write_members(const RegionHealthVerdict& verdict, JsonWriter& to) {
  to.key("region").string(verdict.region).key("state").string(name_of(verdict.state));
  to.key("unreachable_from").begin_array();
  for (std::size_t i = 0; i < std::min(verdict.unreachable_from.size(), kMaxVotes); ++i)
    to.string(verdict.unreachable_from[i]);
  to.end_array().key("relapses").number(verdict.relapses).key("votes").begin_array();
  for (std::size_t i = 0; i < std::min(verdict.votes.size(), kMaxVotes); ++i) write(verdict.votes[i], to);
  to.end_array();
  if (!verdict.faults.empty()) write_address_faults_json(verdict.faults, to);
  if (verdict.is_new) to.key("new").boolean(true);
  if (verdict.is_last_resort) to.key("last_resort").boolean(true);
}

std::string serialize(const RegionHealthVerdict& verdict) { return to_json_object(verdict); }

Result<RegionHealthVerdict> parse_verdict(const Json& json) {
  JsonObjectReader fields(json, "");
  fields.allow_unknown();
  RegionHealthVerdict verdict;
  verdict.region = read_edge_or_region_name(fields, "region");
  verdict.state = read_state(fields);
  const Json* const from = fields.read_array("unreachable_from", kMaxVotes);
  for (std::size_t i = 0; from != nullptr && i < from->items().size(); ++i) {
    const std::string& name = from->items()[i].text();
    if (!from->items()[i].is_kind(Json::Kind::kString) || !is_edge_name(name))
      fields.report_invalid("unreachable_from", "must be names of regions");
    verdict.unreachable_from.push_back(name);
  }
  verdict.relapses = fields.read_number("relapses");
  const Json* const votes = fields.has_member("votes") ? fields.read_array("votes", kMaxVotes) : nullptr;
  for (std::size_t i = 0; votes != nullptr && i < votes->items().size(); ++i) {
    Result<RegionHealthVote> vote = read_item<RegionHealthVote>(votes->items()[i], "vote");
    if (!vote) return Failure(vote.error());
    verdict.votes.push_back(*std::move(vote));
  }
  if (fields.has_member("faults")) verdict.faults = read_faults(fields);
  verdict.is_new = fields.read_bool_or("new", false);
  verdict.is_last_resort = fields.read_bool_or("last_resort", false);
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return verdict;
}

}  // namespace meridian::wire

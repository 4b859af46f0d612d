#include "control-plane/drill/environment/drill_topology.h"

#include <algorithm>
#include <cmath>
#include <cstdlib>

#include "lib/wire/json_object_reader.h"

namespace meridian::drill {
namespace {

constexpr std::size_t kMaxBytes = 1024;
constexpr std::size_t kMaxRegions = 256;
constexpr std::size_t kMaxPlaces = 1000;
constexpr std::size_t kMaxMembers = 4096;
constexpr std::uint16_t kDnsPort = 53;
// Default minimum TTL in seconds of a "late" resolver (one that caches beyond the TTL), if world.json sets
// none.
constexpr std::uint64_t kLateResolverS = 300;

using wire::JsonObjectReader;

// Reads the "name" member. Rejects control characters, because reports print the name to a terminal.
std::string name_in(JsonObjectReader& fields) {
  std::string name = fields.read_string("name", 1, kMaxBytes);
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7F; };
  if (std::any_of(name.begin(), name.end(), is_control))
    fields.report_invalid("name", "must be without control characters");
  return name;
}

// Reads a JSON member that holds an IP address and port. Returns an invalid address if the member is absent.
SocketAddress optional_address(JsonObjectReader& fields, std::string_view name) {
  if (!fields.has_member(name)) return {};
  const Result<SocketAddress> address = SocketAddress::parse(fields.read_string(name, 1, kMaxBytes));
  if (!address && fields.ok()) fields.report_invalid(name, "must be an IP address with a port");
  return address.value_or(SocketAddress());
}

std::optional<geo::Coordinates> location_in(JsonObjectReader& fields) {
  const wire::Json* const pair = fields.has_member("location") ? fields.read_array("location", 2) : nullptr;
  if (pair == nullptr) return std::nullopt;
  std::vector<float> degrees;
  for (const wire::Json& item : pair->items()) {
    char* end = nullptr;
    const float value = std::strtof(item.text().c_str(), &end);
    if (!item.text().empty() && *end == '\0' && std::abs(value) <= 180) degrees.push_back(value);
  }
  if (degrees.size() == 2) return geo::Coordinates{degrees[0], degrees[1]};
  fields.report_invalid("location", "must be a latitude and a longitude");
  return std::nullopt;
}

// Calls `read` with the fields of each object in a JSON array. Returns the first error.
template <class Read>
Result<void> each(const wire::Json* list, const std::string& path, Read read) {
  for (std::size_t i = 0; list != nullptr && i < list->items().size(); ++i) {
    JsonObjectReader fields(list->items()[i], path + "[" + std::to_string(i) + "]");
    fields.allow_unknown();
    Result<void> done = read(fields);
    if (done) done = fields.finish_validation();
    if (!done) return done;
  }
  return {};
}

Result<void> read_edges(JsonObjectReader& fields, const std::string& path, DrillRegion& region) {
  return each(
      fields.read_array("edges", kMaxMembers), path + ".edges", [&](JsonObjectReader& edge) -> Result<void> {
        const Result<SocketAddress> address = SocketAddress::parse(edge.read_string("address", 1, kMaxBytes));
        if (!address) edge.report_invalid("address", "must be an IP address with a port");
        region.edges.push_back({name_in(edge), address.value_or(SocketAddress()),
                                edge.read_string_or("admin", "", kMaxBytes),
                                optional_address(edge, "address_v6")});
        return {};
      });
}

Result<void> read_place(JsonObjectReader& fields, DrillTopology& world) {
  ClientLocation& place = world.places.emplace_back();
  place.name = name_in(fields);
  place.network = fields.read_string_or("network", "", kMaxBytes);
  place.share = fields.read_number_or("share", 1, UINT32_MAX);
  place.has_ipv6 = !fields.read_string_or("address_v6", "", kMaxBytes).empty();
  place.country = fields.read_string_or("country", "", 2);
  place.location = location_in(fields);
  const wire::Json* const resolvers = fields.read_array("resolvers", 16);
  if (resolvers != nullptr && resolvers->items().empty())
    fields.report_invalid("resolvers", "must not be empty");
  return each(resolvers, place.name + ".resolvers", [&](JsonObjectReader& resolver) -> Result<void> {
    const std::string kind = resolver.read_string("kind", 1, 64);
    const Result<SocketAddress> server = parse_name_server(resolver.read_string("address", 1, kMaxBytes));
    if (!server && resolver.ok())
      resolver.report_invalid("address", "must be an IP address, perhaps with a port");
    const auto min_ttl_s = static_cast<std::int64_t>(
        resolver.read_number_or("min_ttl_s", kind == "late" ? kLateResolverS : 0, INT32_MAX));
    place.resolvers.push_back({kind, server ? server->to_string() : "", min_ttl_s * 1000});
    return {};
  });
}

// Reads the scheme, port and CA file. All are optional, and the first site's values override the top-level
// ones.
void read_scheme(JsonObjectReader& fields, DrillTopology& world) {
  const std::string scheme = fields.read_string_or("scheme", world.is_https ? "https" : "http", 16);
  if (scheme != "http" && scheme != "https" && fields.ok())
    fields.report_invalid("scheme", "must be http or https");
  world.is_https = scheme == "https";
  world.port = static_cast<std::uint16_t>(fields.read_number_or("port", world.port, UINT16_MAX));
  world.ca_file = fields.read_string_or("ca", world.ca_file, kMaxBytes);
}

Result<void> read_name_servers(JsonObjectReader& top, DrillTopology& world) {
  if (!top.has_member("name_servers")) return {};
  return each(top.read_array("name_servers", kMaxMembers), "name_servers",
              [&](JsonObjectReader& server) -> Result<void> {
                for (const std::string_view name : {"address", "address_v6"}) {
                  if (const SocketAddress address = optional_address(server, name); address.is_valid())
                    world.name_servers.push_back(address);
                }
                return {};
              });
}

Result<void> read(JsonObjectReader& top, DrillTopology& world) {
  constexpr std::uint64_t kFormat = 1;
  if (top.read_number("format") != kFormat && top.ok())
    top.report_invalid(
        "format", "must be 1: this meridian is older than the lab, or the file belongs to something else");
  world.login = top.read_string_or("login", "", kMaxBytes);
  read_scheme(top, world);
  if (const wire::Json* const files = top.has_member("geo") ? top.read_array("geo", kMaxMembers) : nullptr) {
    for (const wire::Json& file : files->items()) world.geo_files.push_back(file.text());
  }
  Result<void> done =
      each(top.read_array("sites", kMaxMembers), "sites", [&](JsonObjectReader& site) -> Result<void> {
        if (world.sites.empty()) read_scheme(site, world);
        world.sites.push_back({site.read_string("host", 1, 255), site.read_string("name", 1, 255),
                               site.read_string_or("site", "", 255)});
        return {};
      });
  if (done) done = read_name_servers(top, world);
  if (!done) return done;
  done = each(top.read_array("regions", kMaxRegions), "regions", [&](JsonObjectReader& fields) {
    DrillRegion& region = world.regions.emplace_back();
    region.name = name_in(fields);
    region.network = fields.read_string_or("network", "", kMaxBytes);
    region.has_ipv6 = fields.read_bool_or("ipv6", true);
    return read_edges(fields, region.name, region);
  });
  if (!done) return done;
  if (top.has_member("origins")) {
    done = each(top.read_array("origins", kMaxMembers), "origins",
                [&](JsonObjectReader& origin) -> Result<void> {
                  world.origins.push_back({name_in(origin), origin.read_string_or("region", "", kMaxBytes),
                                           origin.read_string_or("admin", "", kMaxBytes),
                                           origin.read_bool_or("user", false)});
                  return {};
                });
    if (!done) return done;
  }
  return each(top.read_array("places", kMaxPlaces), "places",
              [&](JsonObjectReader& fields) { return read_place(fields, world); });
}

}  // namespace

std::optional<std::size_t> DrillTopology::find_region(std::string_view name) const {
  const auto found = std::find_if(regions.begin(), regions.end(),
                                  [&](const DrillRegion& region) { return region.name == name; });
  if (found == regions.end()) return std::nullopt;
  return static_cast<std::size_t>(found - regions.begin());
}

std::optional<std::size_t> DrillTopology::find_region_index_by_edge(std::string_view name) const {
  for (std::size_t i = 0; i < regions.size(); ++i) {
    for (const DrillEdge& edge : regions[i].edges) {
      if (edge.name == name) return i;
    }
  }
  return std::nullopt;
}

std::optional<DrillTopology::EdgeEndpoint> DrillTopology::find_edge_by_ip(std::string_view ip) const {
  std::optional<EdgeEndpoint> endpoint;
  for (std::size_t i = 0; i < regions.size(); ++i) {
    for (const DrillEdge& edge : regions[i].edges) {
      if (edge.address.ip() != ip && (!edge.address_v6.is_valid() || edge.address_v6.ip() != ip)) continue;
      if (endpoint && endpoint->region != i) return std::nullopt;
      if (!endpoint) endpoint = EdgeEndpoint{i, port != 0 ? port : edge.address.port()};
    }
  }
  return endpoint;
}

Result<SocketAddress> parse_name_server(const std::string& text) {
  const Result<SocketAddress> ip = SocketAddress::from_ip(text, kDnsPort);
  return ip ? ip : SocketAddress::parse(text);
}

Result<DrillTopology> parse_topology(std::string_view text, const std::string& file) {
  const auto refused = [&](const Error& error) {
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator, file + ": " + error.context);
  };
  const Result<wire::Json> json = wire::Json::parse(text);
  if (!json) return refused(json.error());
  DrillTopology world;
  JsonObjectReader top(*json, "");
  top.allow_unknown();
  Result<void> done = read(top, world);
  if (done) done = top.finish_validation();
  if (!done) return refused(done.error());
  const bool is_empty = world.sites.empty() || world.regions.empty() || world.places.empty();
  if (is_empty)
    return refused({ErrorCode::kInvalid, ErrorSource::kOperator, false,
                    "a drill needs at least one site, one region and one place"});
  return world;
}

}  // namespace meridian::drill

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/geo/areas.h"
#include "lib/net/address.h"

// The environment of a drill: regions that serve, and the places where users are. A lab describes itself in
// this way in its world.json.
namespace meridian::drill {

struct Edge {
  std::string name;
  SocketAddress address;          // where clients reach it; without a port: at that of the site
  std::string admin;              // "" or "198.18.1.10:9180"
  SocketAddress address_v6 = {};  // not valid(): the edge has none
};

struct Region {
  std::string name;
  std::string network;  // file of its network namespace; "": this program's own network
  std::vector<Edge> edges;
  // For a real fleet, in requests/s: the region's capacity (0: no limit is known), and its expected load
  // while the other region drains.
  double capacity = 0;
  double expected = 0;
};

struct Origin {
  std::string name;
  std::string region;
  std::string admin;    // "198.18.1.4:8001"
  bool is_app = false;  // the user's own, and no meridian-origin
};

// One of the DNS servers that the users of a place may have.
struct ClientResolver {
  std::string kind;             // "subnet", "plain", "late"
  std::string address;          // "198.18.20.2:53"; "": what resolv.conf says
  std::int64_t min_ttl_ms = 0;  // the resolver keeps answers at least this long
};

struct ClientLocation {
  std::string name;
  std::string network;  // as for regions
  std::vector<ClientResolver> resolvers;
  std::uint64_t share = 1;  // of all users, in proportion to the shares of the other places
  bool has_ipv6 = false;
  std::string country = {};  // "DE"; "": unknown
  std::optional<geo::Coordinates> location = {};
};

// A name that clients ask for, and the site that they mean.
struct Site {
  std::string host;
  std::string name;       // that DNS knows; often an alias in the zone of the fleet
  std::string site = {};  // the name in the configuration, if known
};

struct DrillTopology {
  std::string login;  // file with a login for the control plane; "": there is none
  std::vector<Site> sites;
  std::vector<Region> regions;
  std::vector<Origin> origins;
  std::vector<ClientLocation> places;
  // The addresses of the authoritative name servers. Empty: clients ask the resolvers of their place.
  std::vector<SocketAddress> name_servers;
  std::vector<std::string> geo_files;  // the GeoIP databases of the name servers
  bool is_https = false;
  std::uint16_t port = 0;  // of all sites; 0: that of each edge's address
  std::string ca_file;     // for HTTPS; "": the system's CAs

  std::optional<std::size_t> find_region(std::string_view name) const;
  // The region of the edge with this name.
  std::optional<std::size_t> region_of_edge(std::string_view name) const;
  // The edge at this IP address. Nothing also if several regions have it.
  struct EdgeEndpoint {
    std::size_t region;
    std::uint16_t port;
  };
  std::optional<EdgeEndpoint> find_edge_by_ip(std::string_view ip) const;
};

// An IP address, perhaps with a port; without one it means that of DNS.
[[nodiscard]] Result<SocketAddress> parse_name_server(const std::string& text);

// Reads a world.json. Members that this version does not know are ignored.
[[nodiscard]] Result<DrillTopology> parse_topology(std::string_view text, const std::string& file);

}  // namespace meridian::drill

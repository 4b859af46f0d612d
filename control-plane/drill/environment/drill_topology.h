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

// The topology that a failover drill runs against: the serving regions and the client locations. A lab
// describes its topology in world.json.
namespace meridian::drill {

struct DrillEdge {
  std::string name;
  SocketAddress address;          // client-facing address; if it has no port, the site's port is used
  std::string admin;              // admin API address, such as "198.18.1.10:9180"; may be empty
  SocketAddress address_v6 = {};  // invalid if the edge has no IPv6 address
};

struct DrillRegion {
  std::string name;
  std::string network;  // path of the network namespace file; empty means this process's namespace
  std::vector<DrillEdge> edges;
  // `capacity` is the load that this region can serve, or 0 if unknown. `expected` is this region's predicted
  // load while the drill drains a region. Both are in requests/s, and are set only for real fleets, not labs.
  double capacity = 0;
  double expected = 0;
  bool has_ipv6 = true;  // if false, the clients with IPv6 fall back to IPv4
};

struct DrillOrigin {
  std::string name;
  std::string region;
  std::string admin;    // admin API address, such as "198.18.1.4:8001"
  bool is_app = false;  // true for the user's own application, false for meridian-origin
};

// A DNS resolver used by the clients at one location.
struct ClientDnsResolver {
  // Resolver type: "subnet" (sends the client's subnet), "plain", or "late" (caches beyond the TTL).
  std::string kind;
  std::string address;  // resolver address, such as "198.18.20.2:53"; empty means the resolver in resolv.conf
  std::int64_t min_ttl_ms = 0;  // the resolver caches answers for at least this long
};

struct ClientLocation {
  std::string name;
  std::string network;  // path of the network namespace file; empty means this process's namespace
  std::vector<ClientDnsResolver> resolvers;
  std::uint64_t share = 1;  // this location's share of all users, as a relative weight
  bool has_ipv6 = false;
  std::string country = {};  // country code, such as "DE"; empty if unknown
  std::optional<geo::Coordinates> location = {};
};

// A host name that clients request, and the site that it belongs to.
struct DrillSite {
  std::string host;
  std::string name;       // DNS name to resolve; often an alias in the fleet's zone
  std::string site = {};  // site name in the configuration, if known
};

struct DrillTopology {
  std::string login;  // file with control plane credentials; empty if there is none
  std::vector<DrillSite> sites;
  std::vector<DrillRegion> regions;
  std::vector<DrillOrigin> origins;
  std::vector<ClientLocation> places;
  // Addresses of the authoritative name servers. If empty, clients query the resolvers of their location.
  std::vector<SocketAddress> name_servers;
  std::vector<std::string> geo_files;  // the GeoIP databases of the name servers
  bool is_https = false;
  std::uint16_t port = 0;  // port for all sites; 0 means the port of each edge's address
  std::string ca_file;     // CA bundle for HTTPS; empty means the system's CAs

  std::optional<std::size_t> find_region(std::string_view name) const;
  // Returns the index of the region that contains the named edge, or nullopt.
  std::optional<std::size_t> find_region_index_by_edge(std::string_view name) const;
  // The region index and port of an edge, as returned by find_edge_by_ip(). That function returns nullopt
  // unless exactly one region has an edge with the IP address.
  struct EdgeEndpoint {
    std::size_t region;
    std::uint16_t port;
  };
  std::optional<EdgeEndpoint> find_edge_by_ip(std::string_view ip) const;
};

// Parses an IP address with an optional port, which defaults to 53.
[[nodiscard]] Result<SocketAddress> parse_name_server(const std::string& text);

// Parses a world.json file. Unknown JSON members are ignored.
[[nodiscard]] Result<DrillTopology> parse_topology(std::string_view text, const std::string& file);

}  // namespace meridian::drill

#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/world_config.h"
#include "deploy/lab/link.h"
#include "lib/net/address.h"

// The parts of a world, as a pure function of its file.
namespace meridian::lab {

// The site that the world serves: under its own name, and under the one that meridian-dns gives it.
inline constexpr std::string_view kZone = "cdn.lab.test";
inline constexpr std::string_view kSite = "shop";
inline constexpr std::string_view kSiteHost = "shop.lab.test";
inline constexpr std::string_view kSiteName = "shop.cdn.lab.test";

// A name whose addresses are those that regions announce by BGP.
inline constexpr std::string_view kAnycastHost = "anycast.lab.test";

// BIRD has two jobs: kBird announces for the edges of a region, kRouter learns in a place.
enum class ServiceRole : std::uint8_t {
  kEtcd,
  kControl,
  kNameServer,
  kOrigin,
  kEdge,
  kBird,
  kRouter,
  kResolver,
  kErrors
};

// A program that runs in a region or in a place. kErrors: an origin that only answers with errors, which a
// layout does not have: it runs during a brownout.
struct Service {
  ServiceRole service_role;
  std::string name;           // unique: "eu-west-1", "berlin-subnet"
  std::size_t network_index;  // the service's network, as an index of Layout::names
  unsigned host;              // the last number of its addresses
  std::string kind;           // of a resolver; of kErrors "v4" or "v6"

  std::string ipv4() const;                                       // "198.18.1.10"
  std::string ipv6() const;                                       // "2001:db8:1::10"
  std::string endpoint(unsigned port) const;                      // "198.18.1.10:80"
  std::string url(std::string_view scheme, unsigned port) const;  // "http://198.18.1.10:80"
};

// Host numbers: of the clients in a place, and of the first edge in a region.
inline constexpr unsigned kClientHost = 10, kFirstEdge = 100;

// A site of the lab's fleet.
struct Site {
  std::string name;    // in the fleet configuration
  std::string host;    // the one that clients use
  std::string shield;  // "": none
  std::string dns_name() const { return name + "." + std::string(kZone); }
};

// A CNAME from a host of a site into the lab's zone. `host` may begin with "*.".
struct CnameAlias {
  std::string host, target;
};

// The user's app, which runs outside of the lab.
struct UserApp {
  std::string url;  // as the user wrote it
  bool is_tls = false;
  std::string host;
  std::uint16_t port = 0;
  std::string path;                      // "" or "/prefix"
  std::vector<SocketAddress> addresses;  // of `host`; empty until it is resolved
};

struct OriginRole {
  bool is_backup = false;
  std::optional<UserApp> app;  // otherwise the origin is a meridian-origin
};

// How many of a region's edges have an address of each family in the fleet configuration.
struct AddressFamilyCounts {
  unsigned v4 = 0, v6 = 0;
};

struct LabLayout {
  config::WorldConfig world;
  std::vector<Site> sites;
  std::vector<CnameAlias> aliases;
  std::vector<OriginRole> origins;            // one for each of world.origins
  std::vector<AddressFamilyCounts> families;  // one for each region
  // Name servers with a name outside the zone. The fleet configuration has no addresses for them.
  std::set<std::string> out_of_zone;
  std::string fleet;               // the user's configuration, adapted to the lab; "": none
  std::vector<std::string> geo;    // database files of the name servers
  std::vector<std::string> notes;  // what the lab has assumed, replaced or dropped
  std::vector<std::string> names;  // of all networks: the regions, then the places
  std::vector<Service> services;

  std::vector<const Service*> find_services(ServiceRole job) const;
  std::vector<const Service*> find_services(ServiceRole job, std::size_t place) const;
  const OriginRole& origin_role(const Service& origin) const;
  std::string name_server_dns_name(const Service& name_server) const;
  // The addresses of a region that name servers hand out.
  std::vector<std::string> region_addresses(std::size_t region) const;
  // How clients and observers reach the edges.
  std::string_view scheme() const { return world.https ? "https" : "http"; }
  std::uint16_t port() const { return world.https ? 443 : 80; }
  bool is_region(std::size_t place) const { return place < world.regions.size(); }
};
// Returns the layout with the lab's own site.
LabLayout build_layout(config::WorldConfig world);

// The link between two networks: as the file sets it, or a delay that follows from the distance.
LinkShape link_shape_between(const config::WorldConfig& world, std::size_t a, std::size_t b);

}  // namespace meridian::lab

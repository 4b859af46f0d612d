#pragma once

#include <string>
#include <vector>

#include "config/world_config.h"
#include "deploy/lab/link.h"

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
enum class Job : std::uint8_t {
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
  Job job;
  std::string name;   // unique: "eu-west-1", "berlin-subnet"
  std::size_t place;  // the service's network, as an index of Layout::names
  unsigned host;      // the last number of its addresses
  std::string kind;   // of a resolver; of kErrors "v4" or "v6"

  std::string v4() const;                                         // "198.18.1.10"
  std::string v6() const;                                         // "2001:db8:1::10"
  std::string at(unsigned port) const;                            // "198.18.1.10:80"
  std::string url(std::string_view scheme, unsigned port) const;  // "http://198.18.1.10:80"
};

// Host numbers: of the clients in a place, and of the first edge in a region.
inline constexpr unsigned kClientHost = 10, kFirstEdge = 100;

struct Layout {
  config::WorldConfig world;
  std::vector<std::string> names;  // of all networks: the regions, then the places
  std::vector<Service> services;

  std::vector<const Service*> all(Job job) const;
  std::vector<const Service*> all(Job job, std::size_t place) const;
  bool is_region(std::size_t place) const { return place < world.regions.size(); }
};
Layout lay_out(config::WorldConfig world);

// The link between two networks: as the file sets it, or a delay that follows from the distance.
LinkShape shape_between(const config::WorldConfig& world, std::size_t a, std::size_t b);

}  // namespace meridian::lab

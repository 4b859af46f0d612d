#pragma once

#include <cstdint>

namespace meridian::config {

// The kind of resource outside its own block that a key's value can refer to. Every key in config/params
// declares one. The permissions of site-scoped tokens and an edge's `allow_files` derive from it.
enum class Reach : std::uint8_t {
  kNothing,
  kName,         // a name for which the fleet answers, or which it presents to a server
  kDestination,  // a server, socket or address
  kFile,         // a file or folder, or a secret that stands for a file and is not sent anywhere
  kSecret,       // a credential; in a site, one that the edge presents to the site's origins
  kCapacity,     // a site's claim on memory, connections or metrics that all sites share
};

}  // namespace meridian::config

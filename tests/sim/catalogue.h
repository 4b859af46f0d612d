#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <vector>

#include "lib/wire/purge.h"

namespace meridian::sim {

// What the simulated origin has: a few resources, so that everything happens to the same ones, and how purges
// call them. What a purge means is decided by wire::purge_matches_object(), the reference.
struct Resource {
  std::string host;
  std::string path;
  std::string site;
  std::vector<std::string> tags;
  bool may_be_stale = false;  // its answers let caches serve it stale while they revalidate
  bool is_coarse = false;     // its validator does not tell each version from the next, like one of a second

  std::string key() const { return "http://" + host + path; }
  std::string etag(std::uint64_t version) const {
    return is_coarse ? "W/\"c" + std::to_string(version / 4) + "\"" : "\"v" + std::to_string(version) + "\"";
  }
};

inline const std::vector<Resource>& catalogue() {
  static const std::vector<Resource> resources = {
      {"a.test", "/", "shop", {"home"}, false},
      {"a.test", "/p/1", "shop", {"product", "p1"}, false},
      {"a.test", "/p/2", "shop", {"product", "p2"}, true},
      {"a.test", "/img/1", "shop", {"p1"}, false, true},
      {"a.test", "/img/2?w=1", "shop", {}, false},
      {"b.test", "/", "news", {"home"}, false},
      {"b.test", "/n/1", "news", {"p1", "story"}, true},
      {"b.test", "/n/2", "news", {"story"}, false, true},
  };
  return resources;
}

inline bool purge_matches(const wire::Purge& purge, const Resource& resource) {
  const std::string key = resource.key();
  const std::vector<std::string_view> tags(resource.tags.begin(), resource.tags.end());
  return wire::purge_matches_object(purge, {key, resource.site, tags});
}

}  // namespace meridian::sim

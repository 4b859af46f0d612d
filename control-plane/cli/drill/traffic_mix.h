#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "control-plane/cli/drill/access_log_line.h"
#include "control-plane/cli/drill/target.h"
#include "control-plane/cli/drill/world.h"

namespace meridian::drill {

// What the clients of a drill request in place of the default objects.
struct TrafficReplay {
  std::vector<Site> sites;                          // for Target::site
  std::vector<std::vector<RequestTarget>> targets;  // by place
  std::vector<std::uint64_t> shares;                // by place; see Place::share
  std::vector<std::string> notes;                   // for the report
};

// Counts the requests of an access log by object and place, and derives a replay with the same popularity.
// Pure. The world outlives it.
class TrafficMix {
 public:
  static constexpr std::size_t kMaxHosts = 16;         // the most popular ones are replayed
  static constexpr std::size_t kMaxObjects = 200'000;  // further ones are not counted
  static constexpr std::size_t kTargetsPerPlace = 4096;
  static constexpr std::uint64_t kMaxBodyBytes = std::uint64_t{256} * 1024;

  explicit TrafficMix(const DrillTopology& world);

  // Divides the request between `places` by their shares. Empty: between all places.
  void add(const LoggedRequest& request, const std::vector<std::size_t>& places);
  // Fails if no request can be replayed.
  [[nodiscard]] Result<TrafficReplay> build_replay() const;

 private:
  struct Object {
    std::vector<double> requests;  // by place
    std::vector<int> client_errors;
    std::uint64_t bytes = 0;
    bool is_cacheable = false;
    bool has_worked = false;  // some status was below 500
  };
  // Site (index in World::sites, or SIZE_MAX), host, path and method.
  using Key = std::tuple<std::size_t, std::string, std::string, std::string>;
  using Host = std::pair<std::size_t, std::string>;
  struct Choice {
    RequestTarget target;
    const Object* object;
  };

  std::size_t find_site_index(const LoggedRequest& request) const;
  std::vector<Host> popular_hosts() const;
  RequestTarget make_target(const Key& key, const Object& object, std::size_t number) const;
  static std::vector<RequestTarget> sample_targets(const std::vector<Choice>& choices,
                                                   const std::vector<double>& weights);

  const DrillTopology& world_;
  const bool has_app_;  // an origin knows the paths of the log
  std::map<Key, Object> objects_;
  std::uint64_t requests_ = 0;
};

}  // namespace meridian::drill

#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "lib/steering/map.h"
#include "lib/wire/steering_map_assembler.h"
#include "tests/health/simulated/failover/promises.h"
#include "tests/health/simulated/failover/story.h"
#include "tests/sim/etcd.h"

namespace meridian::failover {

// Maps by their text, each read once for all that follow the log.
class MapTexts {
 public:
  std::shared_ptr<const steering::SteeringMap> read(const std::string& text);

 private:
  std::map<std::string, std::shared_ptr<const steering::SteeringMap>> maps_;
};

// Reads the verdicts and maps of the log, and holds them to the promises.
class LogWatch {
 public:
  LogWatch(const sim::Etcd& etcd, MapTexts& texts, Promises& promises, Story& story, std::int64_t ttl_ms)
      : etcd_(etcd), texts_(texts), promises_(promises), story_(story), ttl_ms_(ttl_ms) {}

  // What has come since the last call.
  void read(std::int64_t now_ms);

  // The last map; nullptr: there is none yet.
  const steering::SteeringMap* map() const { return map_.get(); }
  std::size_t maps() const { return maps_; }

 private:
  void take(const wire::RegionHealthVerdict& verdict, std::int64_t now_ms);
  void take(const std::shared_ptr<const steering::SteeringMap>& map, std::int64_t now_ms);

  const sim::Etcd& etcd_;
  MapTexts& texts_;
  Promises& promises_;
  Story& story_;
  const std::int64_t ttl_ms_;
  std::size_t entries_ = 0;
  wire::SteeringMapAssembler logged_;
  std::shared_ptr<const steering::SteeringMap> map_;
  std::size_t maps_ = 0;
  std::map<std::string, std::int64_t> well_since_ms_;  // regions that have returned, by the verdicts
};

}  // namespace meridian::failover

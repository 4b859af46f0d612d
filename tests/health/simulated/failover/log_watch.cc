#include "tests/health/simulated/failover/log_watch.h"

#include "lib/wire/json.h"
#include "lib/wire/verdict.h"

namespace meridian::failover {

using steering::SteeringMap;

std::shared_ptr<const SteeringMap> MapTexts::read(const std::string& text) {
  const auto [found, is_new] = maps_.try_emplace(text);
  if (is_new) found->second = std::make_shared<const SteeringMap>(*steering::parse_steering_map(text));
  return found->second;
}

void LogWatch::read(std::int64_t now_ms) {
  for (; entries_ < etcd_.all_entries().size(); ++entries_) {
    const control::LogEntry& entry = etcd_.all_entries()[entries_];
    const wire::Json payload = *wire::Json::parse(entry.payload);
    if (entry.kind == "verdict") {
      story_.tell(entry.payload);
      take(*wire::parse_verdict(payload), now_ms);
    }
    if (entry.kind == wire::SteeringMapAssembler::kKind && logged_.apply_chunk_entry(payload))
      take(texts_.read(*logged_.text()), now_ms);
  }
}

void LogWatch::take(const wire::RegionHealthVerdict& verdict, std::int64_t now_ms) {
  if (verdict.state == wire::RegionHealthState::kUp) {
    well_since_ms_.try_emplace(verdict.region, now_ms);
  } else {
    well_since_ms_.erase(verdict.region);
  }
}

void LogWatch::take(const std::shared_ptr<const SteeringMap>& map, std::int64_t now_ms) {
  ++maps_;
  story_.tell("a map");
  story_.add_breach("the map", promises_.broken_by(map));
  for (const auto& [region, since_ms] : well_since_ms_) {
    // A region that has recovered waits for one TTL, unless nobody else is there.
    const bool returns =
        map_ != nullptr && !Promises::serves_any(region, *map_) && Promises::serves_any(region, *map);
    if (returns && promises_.has_undisturbed(*map) && now_ms - since_ms < ttl_ms_)
      story_.add_breach("the map", "the clients of " + region + " return too soon");
  }
  map_ = map;
}

}  // namespace meridian::failover

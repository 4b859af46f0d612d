#pragma once

#include "edge/limits/shed_reason.h"

namespace meridian::edge::limits {

// How much load a worker currently sheds: first it limits concurrent streams, then sheds cache misses, then
// hits. Each step begins only when the previous step is fully applied.
struct ShedLevel {
  // Maximum fraction of cache hits to shed. Shedding a hit saves little, so some are always served.
  static constexpr double kMaxHits = 0.9;

  bool fewer_streams = false;
  double misses = 0;  // fraction of cache misses that are shed
  double hits = 0;
  ShedReason cause = ShedReason::kLag;
};

}  // namespace meridian::edge::limits

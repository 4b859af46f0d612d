#pragma once

#include "edge/limits/refusal.h"

namespace meridian::edge::limits {

// A worker's current steps against overload. Each step begins only when the one before it is taken in full.
struct ShedLevel {
  // Refusing a hit saves little, so some are always served.
  static constexpr double kMaxHits = 0.9;

  bool fewer_streams = false;
  double misses = 0;  // the share that is refused
  double hits = 0;
  ShedReason cause = ShedReason::kLag;
};

}  // namespace meridian::edge::limits

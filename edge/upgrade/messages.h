#pragma once

#include <cstddef>

namespace meridian::edge {

// The messages between a process and its successor during an upgrade (upgrade.h), each in a packet of its
// own that begins with this byte. Different releases use this protocol with each other, so a value never
// changes its meaning, and unknown values are ignored. The first releases know only kServes, and give their
// successor a pipe, which cannot carry a reply.
enum class UpgradeMessage : char {
  // From the successor.
  kServing = 'R',
  kRequestSsd = 'S',       // answered by kSsdReleased or kSsdKept
  kReturnSsd = 'B',        // answered by kSsdKept
  kRequestRemovals = 'A',  // answered by all removals so far, and kToldRemovals
  // To the successor.
  kSsdReleased = 'G',
  kSsdKept = 'K',
  kRemoved = 'X',  // a key follows
  kEndOfRemovals = 'T',
  kMayWrite = 'W',  // answers kServes: from now on the successor owns the tier
};
// The type byte and the longest key.
inline constexpr std::size_t kMaxPacketBytes = 1 + (64 << 10);

}  // namespace meridian::edge

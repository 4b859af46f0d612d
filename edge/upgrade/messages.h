#pragma once

#include <cstddef>

namespace meridian::edge {

// The messages between a process and its successor during an upgrade (upgrade.h), each in a packet of its
// own that begins with this byte. Different releases use this protocol with each other, so a value never
// changes its meaning, and unknown values are ignored. The first releases know only kServing, and give their
// successor a pipe, which cannot carry a reply.
enum class UpgradeMessage : char {
  // Messages sent by the successor.
  kServing = 'R',
  kRequestSsd = 'S',       // answered by kSsdReleased or kSsdKept
  kReturnSsd = 'B',        // answered by kSsdKept
  kRequestRemovals = 'A',  // answered by all removals so far, then kEndOfRemovals
  // Messages sent to the successor.
  kSsdReleased = 'G',
  kSsdKept = 'K',
  kRemoved = 'X',  // followed by the removed key
  kEndOfRemovals = 'T',
  kMayWrite = 'W',  // answers kServing: from now on the successor owns the tier
};
// Maximum packet size: the type byte plus the longest key.
inline constexpr std::size_t kMaxPacketBytes = 1 + (64 << 10);

}  // namespace meridian::edge

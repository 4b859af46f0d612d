#pragma once

#include <cstddef>

namespace meridian::edge {

// Type byte of the packets exchanged between the old process and its successor during a binary upgrade
// (upgrade.h). Different releases must interoperate, so a value never changes its meaning and unknown values
// are ignored. The earliest releases support only kServing, over a one-way pipe.
enum class UpgradeMessage : char {
  // Messages sent by the new process to the old process.
  kServing = 'R',
  kRequestSsd = 'S',  // requests the SSD tier; the reply is kSsdReleased or kSsdKept
  kReturnSsd = 'B',   // returns the SSD tier to the old process; the reply is kSsdKept

  // Requests the cache keys removed so far; the reply is one kRemoved per key, then kEndOfRemovals.
  kRequestRemovals = 'A',
  // Messages sent by the old process to the new process.
  kSsdReleased = 'G',
  kSsdKept = 'K',
  kRemoved = 'X',  // reports a removed cache key; the packet is this byte, then the key
  kEndOfRemovals = 'T',
  kMayWrite = 'W',  // the old process's reply to kServing: the new process may now write to the SSD tier
};
// Maximum packet size: the type byte plus the longest key.
inline constexpr std::size_t kMaxPacketBytes = 1 + (64 << 10);

}  // namespace meridian::edge

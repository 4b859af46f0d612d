#pragma once

#include <cstdint>

#include "tests/health/faults/schedule.h"

namespace meridian::faults {

inline constexpr std::size_t kSegmentBytes = kFullPacketBytes - kSmallPacketBytes;

// Computes when data arrives, by drawing the fate of each packet and applying Linux's retransmission timers.
// All functions take the time of sending and return the time of arrival, or kNeverMs.
class TransportModel {
 public:
  TransportModel(const Schedule& schedule, std::uint64_t seed)
      : schedule_(schedule), dice_(seed, "packets") {}

  std::int64_t send_packet(const Flow& flow, Sender sender, std::size_t bytes, std::int64_t at_ms);
  std::int64_t send_stream(const Flow& flow, Sender sender, std::size_t bytes, std::int64_t at_ms);
  std::int64_t tcp_handshake(const Flow& flow, std::int64_t at_ms);
  std::int64_t tls_handshake(const Flow& flow, std::int64_t at_ms);
  // Returns the one-way delay without faults.
  std::int64_t latency_ms(const Flow& flow) const;

 private:
  bool is_lost(double loss);

  const Schedule& schedule_;
  sim::Dice dice_;
};

}  // namespace meridian::faults

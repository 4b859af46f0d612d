#pragma once

#include <cstddef>
#include <cstdint>

#include "origin/upstream/group_core.h"
#include "origin/upstream/slot_offers.h"

namespace meridian::upstream {

// Measures how fast the client of an exchange sends or reads, and offers the exchange's slot to waiting
// requests while the client is slow. On one loop.
class SlowClientDetector {
 public:
  // The length of one measurement. The kernel moves bytes in bursts, so that a shorter one would be wrong.
  static constexpr std::int64_t kPeriodMs = 3000;

  void begin_period() { bytes_ = 0; }
  void count_bytes(std::size_t bytes) { bytes_ += bytes; }
  // `waits`: the exchange is waiting for the client now.
  void end_period(bool waits, WorkerGroupState& core, SharedTarget& target, PreemptibleRequest& holder) {
    if (!waits || bytes_ >= core.options().slow_client_bytes * kPeriodMs / 1000)
      cancel_slot_offer();
    else if (!offer_)
      offer_ = target.preemptible_slots().mark_preemptible(core.loop(), holder);
  }
  void cancel_slot_offer() { offer_ = PreemptibleSlot(); }

 private:
  std::uint64_t bytes_ = 0;  // of either body
  PreemptibleSlot offer_;
};

}  // namespace meridian::upstream

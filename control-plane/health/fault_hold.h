#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "control-plane/health/address_votes.h"

namespace meridian::control {

// The hysteresis for the address faults of one region. A fault applies at once. It ends when the votes have
// been against it for a while, and that time doubles with each relapse, so that an edge in a crash loop stays
// out of the answers. Pure; the caller gives the time, by a monotonic clock.
class FaultHysteresis {
 public:
  // A fault that returns within this time of its end is a relapse.
  static constexpr std::int64_t kRelapseMs = 120'000;
  static constexpr std::int64_t kFirstHoldMs = 5000;
  static constexpr std::int64_t kMaxHoldMs = 80'000;

  // Returns the faults that should be in force. `settle_ms` is the wait without a relapse.
  std::vector<wire::AddressFault> update_faults(const std::vector<wire::AddressFault>& in_force,
                                                const std::optional<AddressVoteResult>& count,
                                                std::int64_t settle_ms, std::int64_t now_ms);

 private:
  struct History {
    bool is_in_force = false;
    std::int64_t in_force_ms = 0;  // the last time that the fault was in force
    std::int64_t voted_ms = 0;     // the last time that the votes were not against it
    std::int64_t hold_ms = 0;
  };
  void update_histories(const std::vector<wire::AddressFault>& in_force, std::int64_t now_ms);

  std::map<std::pair<std::string, std::string>, History> histories_;  // by site and address
};

}  // namespace meridian::control

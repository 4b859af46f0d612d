#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lib/base/backoff.h"
#include "lib/verdicts/health_vote_counter.h"
#include "lib/verdicts/restart_allowance.h"

namespace meridian::verdicts {

// Hysteresis for the faulty addresses of one region. An address is marked faulty at once. The mark clears
// only after the health probes have found the address healthy for a hold time. The hold time doubles with
// each recurrence, so that a crash-looping edge stays out of DNS answers. The caller supplies monotonic time.
class FaultHysteresis {
 public:
  // A fault that recurs within this time after clearing counts as flapping.
  static constexpr std::int64_t kRelapseMs = 120'000;
  static constexpr std::int64_t kFirstHoldMs = 5000;
  static constexpr std::int64_t kMaxHoldMs = 80'000;
  // Packet loss and flapping let many probes pass, so their end takes this many times as long to prove.
  static constexpr std::int64_t kIntermittentHoldFactor = 6;

  // Returns the faults that should now be active. `settle_ms` is the hold time for a fault that is not
  // flapping. An address starts with the doubt about its region.
  std::vector<wire::AddressFault> update_faults(const std::vector<wire::AddressFault>& in_force,
                                                const std::optional<AddressVoteResult>& count,
                                                std::int64_t settle_ms, std::int64_t now_ms,
                                                const DoubtDelay& of_region = {});
  bool is_beyond_doubt(const wire::AddressFault& fault) const {
    const auto found = doubts_.find({fault.site, fault.address});
    return found == doubts_.end() || found->second.is_over();
  }

 private:
  struct History {
    bool is_in_force = false;
    std::int64_t in_force_ms = 0;  // the last time that the fault was active
    std::int64_t voted_ms = 0;     // last time that health probes confirmed the fault or were inconclusive
    Backoff holds{kFirstHoldMs, kMaxHoldMs};
    std::int64_t hold_ms = 0;
    bool is_intermittent = false;
    RestartAllowance restarts;
  };
  void update_doubts(const AddressVoteResult& count, const DoubtDelay& of_region, std::int64_t settle_ms,
                     std::int64_t now_ms);
  void update_histories(const std::vector<wire::AddressFault>& in_force, std::int64_t now_ms);

  std::map<SiteAndAddress, History> histories_;
  std::map<SiteAndAddress, DoubtDelay> doubts_;
};

}  // namespace meridian::verdicts

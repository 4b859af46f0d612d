#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/health/doubt_delay.h"
#include "lib/wire/verdict.h"

namespace meridian::control {

// Chooses the leader's verdicts that a name server accepts. A leader that has not heard the name server may
// have been partitioned, and have found the rest of the fleet dead. Its verdict is then accepted only if the
// name servers agree, or if they have no clear votes and the leader keeps to it. The caller supplies
// monotonic time.
class LeaderVerdictFilter {
 public:
  // The time in which a leader hears all observers again, and corrects its verdicts.
  static constexpr std::int64_t kCorrectionMs = 8000;

  // Sets whether votes and verdicts pass between the two. A starting name server accepts everything.
  void record_contact(bool has_contact, std::int64_t now_ms);
  void set_received(std::vector<wire::RegionHealthVerdict> verdicts) { received_ = std::move(verdicts); }
  // Returns the newly accepted verdicts. `own_votes` returns the name servers' opinion of a verdict.
  std::vector<wire::RegionHealthVerdict> update(
      const std::function<VoteClarity(const wire::RegionHealthVerdict&)>& own_votes, std::int64_t now_ms);
  const std::vector<wire::RegionHealthVerdict>& accepted() const { return accepted_; }

 private:
  std::vector<wire::RegionHealthVerdict> received_, accepted_;
  std::map<std::string, std::int64_t> withheld_since_ms_;  // by region
  std::optional<std::int64_t> contact_ms_;                 // the last contact, or else the start
  std::int64_t distrusted_until_ms_ = 0;
};

}  // namespace meridian::control

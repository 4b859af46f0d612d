#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "lib/wire/verdict.h"

namespace meridian::verdicts {

// Chooses the leader's verdicts that a name server accepts. A leader may be cut off from most observers, and
// find the rest of the fleet dead. So a new failure waits until the name server's own count allows it.
class LeaderVerdictFilter {
 public:
  void set_received(std::vector<wire::RegionHealthVerdict> verdicts) { received_ = std::move(verdicts); }
  // Returns the newly accepted verdicts. `is_disputed` judges a verdict that has only the new failures.
  std::vector<wire::RegionHealthVerdict> update(
      const std::function<bool(const wire::RegionHealthVerdict&)>& is_disputed);
  const std::vector<wire::RegionHealthVerdict>& accepted() const { return accepted_; }
  bool is_withholding() const { return received_ != accepted_; }

 private:
  std::vector<wire::RegionHealthVerdict> received_, accepted_;
};

}  // namespace meridian::verdicts

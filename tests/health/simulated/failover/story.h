#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/world.h"

namespace meridian::failover {

// What happens in a simulated fleet, and the promises that were broken.
class Story {
 public:
  explicit Story(sim::World& world) : world_(world) {}

  void tell(const std::string& what) {
    text_.append(std::to_string(world_.now_us() / 1000)).append(" ").append(what) += '\n';
    world_.tell(what);
  }
  // Nothing, if `what` is empty.
  void add_breach(const std::string& who, const std::string& what) {
    if (what.empty()) return;
    breaches_.push_back(who + ": " + what);
    tell("BREACH " + breaches_.back());
  }
  const std::string& text() const { return text_; }
  const std::vector<std::string>& breaches() const { return breaches_; }

 private:
  sim::World& world_;
  std::string text_;
  std::vector<std::string> breaches_;
};

}  // namespace meridian::failover

#pragma once

#include <map>

#include "tests/health/faults/client_oracle.h"

namespace meridian::faults {

// Judges what edges without a leader tell routers and DNS providers. An edge yields if it ranks another
// region above its own addresses. The oracle uses no code of the product.
class EdgeOracle {
 public:
  EdgeOracle(const Schedule& schedule, Outcome& outcome) : schedule_(schedule), outcome_(outcome) {}

  // `given` holds the edges that are in any answer of a name server.
  void check(const HostSet& yielding, const HostSet& given, std::int64_t now_ms);

 private:
  struct History {
    bool was_impaired = false;
    std::int64_t last_tolerable_ms = 0;  // the edge served, could not know of its failure, or was not running
    std::int64_t last_given_ms = 0;
  };

  const Schedule& schedule_;
  Outcome& outcome_;
  std::map<HostId, History> histories_;
};

}  // namespace meridian::faults

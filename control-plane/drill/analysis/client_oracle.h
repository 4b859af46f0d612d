#pragma once

#include <cstdint>
#include <string>

#include "control-plane/drill/analysis/drill_analyzer.h"
#include "control-plane/drill/environment/drill_topology.h"

// Judges a failover only by what clients measured, without knowledge of the fault or of the fleet's verdicts.
namespace meridian::drill {

// Each member is a sentence about the clearest violation of one rule, or "" if the rule held.
struct ClientOracleFindings {
  // A client still failed after the deadline, although an edge of another region served its place.
  std::string missed_move;
  // A client did worse where DNS sent it than a client that kept its first answer.
  std::string harmful_move;
};

struct ClientOracleRules {
  std::int64_t deadline_us = 0;  // time from the fault by which clients must be served
  std::int64_t timeout_us = 0;   // of a request; the end of the fault may rescue the last ones
  // False if the faults can cut off every name server, which no failover can repair.
  bool expects_dns = true;
};

ClientOracleFindings judge_by_clients(const DrillTopology& world, const DrillAnalyzer& analyzer,
                                      const ClientOracleRules& rules);

}  // namespace meridian::drill

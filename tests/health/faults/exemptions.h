#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "tests/health/faults/ground_truth.h"

namespace meridian::faults {

// The complete list of situations in which the fleet cannot know what its clients experience.
enum class Exemption : std::uint8_t { kOnlyClientsFail, kNoWitness, kOnlyObserversFail };

struct ExemptionText {
  std::string_view name, reason;
};
inline constexpr std::array<ExemptionText, 3> kExemptions = {{
    {"only-clients-fail",
     "the address serves observers elsewhere, as it would if the clients' own networks had failed"},
    {"no-witness",
     "each observer that could see the failure is down, impaired itself, or cut off from the name server"},
    {"only-observers-fail",
     "the address fails for most observers whose networks otherwise work, as it would if it were down"},
}};

// The evidence that can reach one name server: the results that it and the programs that it hears, directly
// or through a control node, would get from perfect probes.
class AvailableEvidence {
 public:
  AvailableEvidence(const GroundTruth& truth, HostId name_server);
  // Returns nullopt if the evidence about this edge agrees with the clients' experience.
  std::optional<Exemption> exemption(HostId edge, const Service& service) const;
  // Returns true if the edge is heard, or serves an observer that is.
  bool has_witness_of_service(HostId edge, const Service& service) const;
  // Returns true if the edge is heard, or a name server beside it that it answers.
  bool hears_of_clients(HostId edge) const;
  // Returns true if any program, heard or not, could measure an impairment of this edge.
  bool shows_any_impairment(HostId edge, const Service& service) const;

 private:
  bool carries_reports(const Flow& flow) const;
  bool fetches(HostId host) const;
  bool hears(HostId observer) const;
  // Returns false if the observer can tell that its own network is at fault.
  bool is_credible(HostId observer, HostId edge, const Service& service) const;

  const GroundTruth& truth_;
  const Topology& fleet_;
  const HostId name_server_;
  const bool is_configured_;
  std::vector<HostId> observers_;
};

}  // namespace meridian::faults

#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "lib/verdicts/client_experience.h"

namespace meridian::verdicts {

// The addresses of each region that fail for all sites, by the current verdicts. An empty set stands for all
// addresses of an ill region.
using FaultyAddresses = std::map<std::string, std::set<std::string>, std::less<>>;

// Decides what an operator should hear about a region against which the votes find nothing. Texts begin with
// an observer's name, and are empty if there is no doubt. Must not outlive its arguments.
class RegionDoubts {
 public:
  RegionDoubts(const ReportIndex& reports, const ClientExperience& clients,
               const std::set<std::string, std::less<>>& dead, const FaultyAddresses& faulty_addresses)
      : reports_(reports), clients_(clients), dead_(dead), faulty_addresses_(faulty_addresses) {}

  // Returns the share of observers that have lately lost even one probe, without a known fault at either end.
  double share_with_failures(std::string_view region) const;
  // Says why neither clients nor probes show that the region serves.
  std::string find_lack_of_evidence(std::string_view region) const;
  // Says how the region's clients suffer. VanishedTrafficMonitor finds those that stay away.
  std::string find_doubt_in_clients(std::string_view region) const;
  // Names an edge of the region that alone fails to reach all others.
  std::string find_doubt_in_observers(std::string_view region) const;
  // Returns true if the region serves its clients or an outside observer. An observer with a verdict need not
  // be served steadily.
  bool has_evidence_of_service(std::string_view region) const;
  // Returns true if the observer's failed probes say nothing about their targets.
  bool has_known_fault(const ObserverReport& observer) const;
  // Returns true if a verdict has already taken the clients from the address.
  bool has_verdict(std::string_view region, const std::string& address) const;

 private:
  bool is_found_faulty(const ObserverReport& observer) const;
  bool fails_alone(const ObserverReport& observer) const;
  ProbeScope main_family(std::string_view region) const;

  const ReportIndex& reports_;
  const ClientExperience& clients_;
  const std::set<std::string, std::less<>>& dead_;
  const FaultyAddresses& faulty_addresses_;
};

}  // namespace meridian::verdicts

#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/health/client_evidence.h"
#include "lib/health/sparse_arrivals.h"
#include "lib/verdicts/report_index.h"

namespace meridian::verdicts {

using health::are_served;
using ClientPorts = std::map<health::ClientPort, wire::PathState>;

// Answers how real clients fare, according to the reports of their edges. Must not outlive the index.
class ClientExperience {
 public:
  explicit ClientExperience(const ReportIndex& reports) : reports_(reports) {}

  // Returns kSteady or kRecentlyServed if the usual clients are served, kLossy if they are slow or lose
  // packets, and kFailing if they have stopped arriving. If the edge at the scope's address has too few
  // clients, the region's other edges speak for it, unless `is_exact`.
  wire::PathState at(std::string_view region, ProbeScope scope, bool is_exact = false) const;
  // Like at(), by the reports whose successors are overdue.
  wire::PathState last_known(std::string_view region, ProbeScope scope) const;
  // Returns true if the clients of most of the region's edges are slow or lose packets.
  bool do_most_suffer(std::string_view region, ProbeScope scope) const;
  // Returns an edge whose clients of either family are slow or lose packets, or nullptr.
  const ObserverReport* find_lossy_edge(std::string_view region) const;
  // Returns at() for each port and family that an edge of the region reports.
  ClientPorts by_port(std::string_view region) const;
  // Returns the same for each address at which an edge of the region reports.
  std::map<std::string, ClientPorts> by_address_and_port(std::string_view region) const;
  // Returns true if clients' requests are delayed on their way in, which no check of an origin can show.
  bool are_requests_delayed(std::string_view region) const;
  // Returns true if an edge of the region says that more requests have made its uplink slow.
  bool is_overloaded(std::string_view region) const;
  // Returns true if edges report from the region, and all of them from other addresses than the scope's.
  bool is_edge_silent(std::string_view region, ProbeScope scope) const;
  // Returns the addresses and ports whose clients suffer, or have stopped arriving.
  std::vector<std::pair<std::string, std::uint16_t>> failing_ports(std::string_view region) const;
  // Returns the addresses of the edges that report, or nullopt if one of them does not know its own.
  std::optional<std::set<std::string>> reporting_addresses(std::string_view region) const;
  // Returns the addresses whose edges know that they do not serve well.
  std::vector<std::string> impaired_addresses(std::string_view region) const;
  // Returns true if an edge of the region reports, and has no sign of having lost the origins.
  bool can_fetch(std::string_view region) const;
  // Returns true if edges of the region report, and all have lost the origins.
  bool has_lost_origins(std::string_view region) const;
  // Returns the faults that need no vote, because the edges' own reports prove them.
  std::vector<wire::AddressFault> reported_faults(std::string_view region) const;
  // Returns true if the region may serve, while all other regions that report cannot.
  bool is_last_resort(std::string_view region) const;

 private:
  bool has_lost_origins_and_relays(const ObserverReport& edge) const;
  bool loses_packets_alone(const ObserverReport& edge, std::size_t family) const;

  const ReportIndex& reports_;
};

}  // namespace meridian::verdicts

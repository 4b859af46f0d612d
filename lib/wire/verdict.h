#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/address_filter.h"
#include "lib/wire/json.h"

// Messages about region health: an edge's observations, the votes of regions, and the fleet's verdicts.
namespace meridian::wire {

// The health of a region, in order of increasing severity.
enum class RegionHealthState : std::uint8_t {
  kUp,
  kIll,   // responds, but slowly or with errors
  kDead,  // does not respond at all
};
std::string_view name_of(RegionHealthState state);

// The fault state of one address, in order of increasing severity.
enum class AddressFaultState : std::uint8_t {
  kDraining,  // still serves requests, but should get no new clients
  kFailing,   // responds, but slowly, with errors, or with an expired certificate
  kDead,      // does not respond
};
std::string_view name_of(AddressFaultState state);

// One address of a region that should get no clients, although the region is not dead.
struct AddressFault {
  std::string address;  // an IP address without brackets, or a host name
  std::string site;     // the affected site; empty if the fault affects all sites
  AddressFaultState state = AddressFaultState::kDead;
  std::string why = {};
  std::uint16_t port = 0;  // the port that fails, or 0 for all; a verdict names no port but 80
  bool operator==(const AddressFault&) const = default;
};

// One value for IPv4 and host names, and one for IPv6.
template <class Value>
using ByFamily = std::array<Value, 2>;
inline std::size_t family_index(std::string_view host) {
  return host.find(':') == std::string_view::npos ? 0 : 1;
}

// Whether recent probes got timely answers of any status, in order of increasing severity.
enum class PathState : std::uint8_t { kUnknown, kSteady, kChanging, kLossy, kFailing };

// The state of the paths to one port.
struct PortPaths {
  std::uint16_t port = 0;
  ByFamily<PathState> paths = {};
  bool operator==(const PortPaths&) const = default;
};

// The state of an observer's own network, from worst to best.
enum class Connectivity : std::uint8_t { kClientsLosePackets, kIsolated, kUnknown, kGood };

// An observer's measurements of its own network.
struct ObserverNetwork {
  ByFamily<Connectivity> connectivity = {Connectivity::kUnknown, Connectivity::kUnknown};
  // The probed region that the observer is in; empty if it is outside all of them; nullopt if unknown.
  std::optional<std::string> location = {};
  // The paths from an edge's real clients to its ports; see health::ClientArrivals.
  std::vector<PortPaths> client_ports = {};
  // The probed address at which all those clients arrive; empty if the edge has none or several.
  ByFamily<std::string> client_addresses = {};
  bool is_served_by_relays = false;  // true if other regions fetch for an edge that has lost the origins
  // True if nothing reaches the edge from outside; see health::IngressMonitor. A name server says this of the
  // edges beside it.
  ByFamily<bool> is_closed = {};
  // True if a bad rating means packet loss, because many connections to a remote origin succeed.
  bool is_merely_lossy = false;
  bool is_overloaded = false;  // see health::OverloadDetector
  bool operator==(const ObserverNetwork&) const = default;
};

// One observer's assessment of a region's health.
struct HealthObservation {
  std::string region;
  RegionHealthState state = RegionHealthState::kUp;
  std::string why;  // the last failure; empty while the region is up

  // Per-address faults, or nullopt if the observer runs an older release that does not report them.
  std::optional<std::vector<AddressFault>> faults = {};
  // Addresses of the region that the observer has no probe result for, and so does not vote on.
  std::vector<std::string> abstains = {};
  // The path to the region's best address and port; nullopt from an older release.
  std::optional<ByFamily<PathState>> paths = {};
  std::vector<PortPaths> worse_ports = {};       // the ports whose best addresses have worse paths
  std::vector<std::string> dead_addresses = {};  // all probed addresses, if the state is kDead
  // True if all recent probes have succeeded, so that only older ones show a failure.
  bool is_recovering = false;
  AddressFilter probed = {};  // empty from an older release
  bool operator==(const HealthObservation&) const = default;

  bool shows_failure() const { return state != RegionHealthState::kUp || (faults && !faults->empty()); }
};

// An edge's view of the health of other regions, the control plane and the origins.
struct ObserverHealthReport {
  std::uint64_t next_report_within_ms = 0;  // the edge's next report is due within this time
  std::uint64_t nodes = 0;                  // number of control nodes that accepted the edge's last report

  // Whether the edge can reach an origin: false after failures until an origin responds again; nullopt if no
  // origin was contacted recently.
  std::optional<bool> reaches_origin;
  std::vector<HealthObservation> regions;
  std::optional<ObserverNetwork> network = {};  // nullopt from an older release
  bool has_lost_fetches() const {
    return reaches_origin == false && !(network && network->is_served_by_relays);
  }
  bool operator==(const ObserverHealthReport&) const = default;
};

// One region's vote on the health of another region, derived from its observing edges.
struct RegionHealthVote {
  std::string region;  // the voting region
  RegionHealthState state = RegionHealthState::kUp;
  std::string why;  // the observing edge and the failure that it saw
  bool operator==(const RegionHealthVote&) const = default;
};

// The payload of a log entry of kind "verdict":
//
//   {"region":"eu-west","state":"dead","unreachable_from":[],"relapses":0,
//    "votes":[{"region":"us-east","state":"dead","why":"us-1: no answer: ..."}]}
//
// A region that is not dead may have the member
//
//   "faults":[{"addresses":["192.0.2.11"],"site":"shop","state":"failing","why":"us-1: status 502"}]
struct RegionHealthVerdict {
  std::string region;
  RegionHealthState state = RegionHealthState::kUp;
  // The regions whose observers cannot reach this region, although the majority vote does not declare it
  // dead.
  std::vector<std::string> unreachable_from;
  // How often the region failed again soon after it had recovered.
  std::uint64_t relapses = 0;
  // The other regions' votes on this region's health, from which `state` was decided.
  std::vector<RegionHealthVote> votes;

  // The region's faulty addresses, sorted by site and address; empty while the region is dead. Older releases
  // ignore this member.
  std::vector<AddressFault> faults = {};
  // True if the region had not served before this verdict, so that a failure is only a slow start.
  bool is_new = false;
  // True if the region was declared up only because no other one served better.
  bool is_last_resort = false;
  bool operator==(const RegionHealthVerdict&) const = default;

  // Returns true if the region is up and all other regions can reach it. Single addresses may still have
  // faults.
  bool is_healthy() const { return state == RegionHealthState::kUp && unreachable_from.empty(); }
  // Returns true if only the list of faulty addresses has changed since `previous`. The region has then been
  // in its current `state` since the previous verdict.
  bool differs_only_in_faults(const RegionHealthVerdict& previous) const {
    return state == previous.state && unreachable_from == previous.unreachable_from &&
           faults != previous.faults;
  }
};

inline constexpr std::size_t kMaxObservations = 64;
inline constexpr std::size_t kMaxPortPaths = 8;
inline constexpr std::size_t kMaxVotes = 16;
inline constexpr std::size_t kMaxFaults = 320;  // maximum number of address faults per region
inline constexpr std::size_t kMaxEvidenceBytes = 300;

// are_same_faults() and is_same_observation() compare for equality, ignoring the human-readable `why` texts.
bool are_same_faults(const std::vector<AddressFault>& a, const std::vector<AddressFault>& b);
bool is_same_observation(const HealthObservation& a, const HealthObservation& b);

// Sorts faults by site, address and port, and keeps only the worst of those that share all three.
void sort_and_dedup_faults(std::vector<AddressFault>& faults);

// Writes the value as a JSON object, truncating overlong strings and lists so that it can always be parsed.
void write(const ObserverHealthReport& view, JsonWriter& to);
void write(const RegionHealthVote& vote, JsonWriter& to);
// Writes the member "faults" into an open JSON object.
void write_address_faults_json(const std::vector<AddressFault>& faults, JsonWriter& to);
// Writes the verdict's members into an open JSON object.
void write_members(const RegionHealthVerdict& verdict, JsonWriter& to);
std::string serialize(const RegionHealthVerdict& verdict);
[[nodiscard]] Result<ObserverHealthReport> parse_health_view(const Json& json);
[[nodiscard]] Result<RegionHealthVerdict> parse_verdict(const Json& json);

}  // namespace meridian::wire

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"

// The health of regions in messages: an edge's observations, the votes of regions, and the fleet's verdicts.
// Pure functions.
namespace meridian::wire {

// In the order of severity.
enum class RegionState : std::uint8_t {
  kUp,
  kIll,   // answers, but slowly or with errors
  kDead,  // does not answer at all
};
std::string_view name_of(RegionState state);

// In the order of severity.
enum class AddressState : std::uint8_t {
  kDraining,  // serves, but asks for no new clients
  kFailing,   // answers, but slowly, with errors, or with an expired certificate
  kDead,      // does not answer
};
std::string_view name_of(AddressState state);

// One address of a region that should get no clients, although the region is not dead.
struct AddressFault {
  std::string address;  // an IP address without brackets, or a host name
  std::string site;     // empty if the fault concerns all sites
  AddressState state = AddressState::kDead;
  std::string why = {};
  bool operator==(const AddressFault&) const = default;
};

// An observer's finding about a region.
struct Observation {
  std::string region;
  RegionState state = RegionState::kUp;
  std::string why;  // the last failure; empty while the region is up
  // Nullopt if the observer, of an older release, does not tell addresses apart.
  std::optional<std::vector<AddressFault>> faults = {};
  std::vector<std::string> abstains = {};  // addresses on which the observer has no opinion
  bool operator==(const Observation&) const = default;
};

// An edge's report on the world outside its region.
struct HealthView {
  std::uint64_t next_report_within_ms = 0;  // the edge's next report comes within this time
  std::uint64_t nodes = 0;                  // of the control plane that have taken its last report
  std::optional<bool> reaches_origin;       // false until one answers again; nothing: none was asked lately
  std::vector<Observation> regions;
  bool operator==(const HealthView&) const = default;
};

// One region's vote on another, by the edges that observe it.
struct Vote {
  std::string region;  // that votes
  RegionState state = RegionState::kUp;
  std::string why;  // the edge, and what it has found
  bool operator==(const Vote&) const = default;
};

// The payload of a log entry of kind "verdict":
//
//   {"region":"eu-west","state":"dead","unreachable_from":[],"relapses":0,
//    "votes":[{"region":"us-east","state":"dead","why":"us-1: no answer: ..."}]}
//
// A region that is not dead may have the member
//
//   "faults":[{"addresses":["192.0.2.11"],"site":"shop","state":"failing","why":"us-1: status 502"}]
struct Verdict {
  std::string region;
  RegionState state = RegionState::kUp;
  // The regions that get no answer from this one, although the majority does not find it dead.
  std::vector<std::string> unreachable_from;
  // How often the region failed again soon after it had recovered.
  std::uint64_t relapses = 0;
  std::vector<Vote> votes;  // the evidence
  // Sorted by site and address; empty while the region is dead. Older releases ignore this member.
  std::vector<AddressFault> faults = {};
  bool operator==(const Verdict&) const = default;

  // Whether the region is up and all regions reach it. Single addresses may still have faults.
  bool is_healthy() const { return state == RegionState::kUp && unreachable_from.empty(); }
  // Returns true if this verdict differs from the previous one only in its faults. The region's state then
  // still dates from the previous verdict.
  bool only_changes_faults(const Verdict& previous) const {
    return state == previous.state && unreachable_from == previous.unreachable_from &&
           faults != previous.faults;
  }
};

inline constexpr std::size_t kMaxObservations = 64;
inline constexpr std::size_t kMaxVotes = 16;
inline constexpr std::size_t kMaxFaults = 320;  // of one region
inline constexpr std::size_t kMaxEvidenceBytes = 300;

// These compare everything but the evidence.
bool are_same_faults(const std::vector<AddressFault>& a, const std::vector<AddressFault>& b);
bool is_same_observation(const Observation& a, const Observation& b);

// Texts and lists that are too long are shortened. Unknown members are ignored when they are read.
void write(const HealthView& view, JsonWriter& to);
void write(const Vote& vote, JsonWriter& to);
// Writes the member `faults` to an open object.
void write_faults(const std::vector<AddressFault>& faults, JsonWriter& to);
// The members of a verdict, to an open object.
void write_members(const Verdict& verdict, JsonWriter& to);
std::string serialize(const Verdict& verdict);
[[nodiscard]] Result<HealthView> parse_health_view(const Json& json);
[[nodiscard]] Result<Verdict> parse_verdict(const Json& json);

}  // namespace meridian::wire

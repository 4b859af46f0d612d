#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/drill/analysis/client_oracle.h"
#include "control-plane/drill/analysis/record.h"
#include "lib/wire/json.h"
#include "lib/wire/verdict.h"

// Diagnoses a failure drill: explains why the injected fault caused errors for users, and which setting would
// prevent them. Does no I/O.
namespace meridian::drill {

struct LabDeployment;

// The measurements from a failure drill that diagnose_failures() uses. Times are relative to the start of the
// fault. Unless a field says otherwise, it covers only the clients that honour the DNS TTL.
struct FaultEvidence {
  Fault fault = Fault::kKill;
  std::string region;
  std::vector<FurtherFault> further_faults;
  std::int64_t fault_us = 0;  // how long the fault lasted
  std::int64_t pause_us = 0;  // between the outages of a network fault that repeats

  // How long clients may see errors before recovery counts as late; see max_failover_time_ms().
  std::int64_t limit_us = 0;
  bool had_clients = true;   // true if the region served at least one client before the fault
  bool was_stalled = false;  // true if pauses of the machine may have hidden many failures

  double affected_share = 0;         // fraction of the users whose requests failed, from 0 to 1
  std::int64_t last_failure_us = 0;  // time of the last failed request; 0 if none failed
  bool has_recovered = true;         // true if requests stopped failing before the fault ended

  // Time of the last failed request among clients that ignore the DNS TTL.
  std::int64_t stale_last_failure_us = 0;
  // The next three fields are computed only from the failed requests in the last few seconds before the last
  // failure.
  // The most frequent outcome among the last failed requests.
  RequestOutcome last_outcome = RequestOutcome::kGood;
  bool fails_elsewhere = false;  // true if most failed requests went to regions without a fault
  bool is_everywhere = false;  // true if there are several regions, and each has a fault and failed requests

  // The faulty regions in which nearly all requests failed in the second half of the fault, of any clients.
  RegionNames closed_regions;

  // Set if most of the last failed requests went to the region of a further fault. The times and verdicts
  // below are then about that region.
  std::optional<FurtherFault> further_cause;

  // Time of the first health verdict on the region or one of its addresses.
  std::optional<std::int64_t> verdict_us;
  std::optional<std::int64_t> map_us;     // time of the first new steering map
  std::optional<std::int64_t> answer_us;  // time of the first DNS answer without the region

  // Number of verdicts that declared the region healthy again while the fault lasted.
  std::size_t false_recoveries = 0;
  // The region's health state and votes near the end of the fault; nullopt if the control plane did not
  // respond.
  std::optional<wire::RegionHealthVerdict> verdict;
  std::vector<std::string> problems;  // kinds of the problems that were open at the same time
  ClientOracleFindings findings;
  std::vector<std::string> lab_warnings;  // on faults that have had less effect than their dimensions say

  const std::string& failing_region() const { return further_cause ? further_cause->region : region; }
};

// The labels of the causes for ClientOracleFindings.
inline constexpr const char* kHarmfulMoveLabel = "worse than no failover";
inline constexpr const char* kMissedMoveLabel = "another region could serve";
// The labels of the causes that concern other sites than the drilled one.
inline constexpr const char* kSitesWithoutRegionLabel = "sites without a region";
inline constexpr const char* kSitesWithoutOriginLabel = "sites without an origin";
// The label of the causes for FaultEvidence::lab_warnings.
inline constexpr const char* kNoEffectLabel = "fault without effect";

struct FailureCause {
  std::string label;    // short label for tables, such as "single origin region"
  std::string why;      // explanation of the failure, in full sentences
  std::string setting;  // configuration key to change, such as "origins"; "" if none helps
  std::string fix;      // recommended fix, in full sentences

  // True if the cause is a flaw in the configuration, such as having all origins in one region. A flaw counts
  // even if the drill saw no errors, because cache hits can hide it.
  bool is_flaw = false;
  bool operator==(const FailureCause&) const = default;
};

struct DrillDiagnosis {
  FaultEvidence evidence;
  std::vector<FailureCause> causes;  // most important first
};

DrillDiagnosis diagnose_failures(const LabDeployment& setup, FaultEvidence evidence);

// Two checks of the configuration, for flaws that a drill's simulated traffic cannot reveal. Each returns
// nullopt if there is no flaw.
// - detect_failover_capacity_gap(): the other regions lack the capacity to replace `region`.
// - detect_too_few_health_observers(): the fleet has only two health observers.
std::optional<FailureCause> detect_failover_capacity_gap(const LabDeployment& setup,
                                                         const std::string& region);
std::optional<FailureCause> detect_too_few_health_observers(const LabDeployment& setup);

// Returns one line per cause, with its fix.
std::vector<std::string> format_failure_causes(const DrillDiagnosis& diagnosis);

// Writes the members "network" and "with", if the drill has such faults.
void write_fault_details(const std::string& dimensions, const std::vector<FurtherFault>& further,
                         wire::JsonWriter& to);
void write_json(const FailureCause& cause, wire::JsonWriter& to);
void write_json(const DrillDiagnosis& diagnosis, wire::JsonWriter& to);
// Parses a DrillDiagnosis from the JSON that write_json() produced; only the causes and impact figures are
// restored. Returns nullopt for any other JSON.
std::optional<DrillDiagnosis> parse_diagnosis(const wire::Json& json);

}  // namespace meridian::drill

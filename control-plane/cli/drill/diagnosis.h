#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/cli/drill/record.h"
#include "lib/wire/json.h"
#include "lib/wire/verdict.h"

// Explains why a fault hurt users, and which setting would prevent it. Pure.
namespace meridian::drill {

struct LabDeployment;

// The observations that a diagnosis rests on. Times count from the start of the fault. Unless a member says
// otherwise, clients are those that honour the TTL.
struct FaultEvidence {
  Fault fault = Fault::kKill;
  std::string region;
  std::int64_t fault_us = 0;  // how long the fault lasted
  std::int64_t limit_us = 0;  // see recovery_limit_ms()
  bool had_clients = true;    // the region served a client before the fault

  double hurt_share = 0;           // of all users
  std::int64_t hurt_us = 0;        // until the last failed request; 0: none failed
  bool has_recovered = true;       // requests stopped failing while the fault lasted
  std::int64_t stale_hurt_us = 0;  // the same as `hurt_us` for clients that ignore the TTL
  // About the last seconds with failures.
  RequestOutcome last_end = RequestOutcome::kGood;  // the most frequent failure
  bool fails_elsewhere = false;                     // most of these requests went to other regions

  std::optional<std::int64_t> verdict_us;  // the first verdict on the region or one of its addresses
  std::optional<std::int64_t> map_us;      // the first new map
  std::optional<std::int64_t> answer_us;   // the first DNS answer without the region
  std::size_t false_recoveries =
      0;  // later verdicts that found the region healthy although the fault went on
  // The region's state and votes near the end of the fault; nullopt: the control plane did not answer.
  std::optional<wire::Verdict> verdict;
};

struct FailureCause {
  std::string label;    // a few words for a table: "single origin region"
  std::string why;      // whole sentences
  std::string setting;  // for a table: "origins"; "": no setting helps
  std::string fix;      // whole sentences
  // The configuration cannot survive this fault, even if caches hid that from the drill's clients.
  bool is_flaw = false;
  bool operator==(const FailureCause&) const = default;
};

struct Diagnosis {
  FaultEvidence evidence;
  std::vector<FailureCause> causes;  // the most important first; empty: nobody was hurt
};

Diagnosis diagnose(const LabDeployment& setup, FaultEvidence evidence);

// Flaws that a lab cannot show by requests. Each returns nullopt if the configuration is sound.
std::optional<FailureCause> find_capacity_flaw(const LabDeployment& setup, const std::string& region);
std::optional<FailureCause> find_observer_flaw(const LabDeployment& setup);

// One line for each cause, with its fix.
std::vector<std::string> cause_lines(const Diagnosis& diagnosis);

void write(const FailureCause& cause, wire::JsonWriter& to);
void write(const Diagnosis& diagnosis, wire::JsonWriter& to);
// Reads what write() wrote: the causes and the figures of the impact. Returns nullopt for anything else.
std::optional<Diagnosis> parse_diagnosis(const wire::Json& json);

}  // namespace meridian::drill

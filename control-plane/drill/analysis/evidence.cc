#include "control-plane/drill/analysis/evidence.h"

#include <algorithm>
#include <map>

#include "config/schema/network_fault.h"

namespace meridian::drill {
namespace {

// Frequent failures that are further apart than this are unrelated.
constexpr std::int64_t kFailureGapUs = 3 * kSecondUs;

using FailedSamples = std::vector<const RequestSample*>;

// Returns true if a DNS change could have prevented this failure. A client with a working connection never
// resolves again, even on 5xx responses.
bool follows_dns(const SimulatedClient& client, const RequestSample& sample) {
  if (!client.honours_ttl()) return false;
  return client.kind == ClientKind::kNewConnection || sample.outcome != RequestOutcome::kServerError;
}

// Returns the pause after which the sorted failures have ended. Packet loss fails only some requests, and so
// has longer pauses than an outage.
std::int64_t ending_pause_us(const FailedSamples& failed) {
  constexpr std::size_t kMinPauses = 4;
  constexpr std::int64_t kMedians = 6;  // independent failures exceed this in one pause of 64
  std::vector<std::int64_t> pauses_us;
  for (std::size_t i = 1; i < failed.size(); ++i) {
    if (const std::int64_t pause_us = failed[i]->planned_us - failed[i - 1]->planned_us; pause_us > 0)
      pauses_us.push_back(pause_us);
  }
  if (pauses_us.size() < kMinPauses) return kFailureGapUs;
  std::ranges::sort(pauses_us);
  return std::max(kFailureGapUs, kMedians * pauses_us[(pauses_us.size() - 1) / 2]);
}

// Sorts the failed requests by time and drops isolated late failures, which a busy machine causes even
// without a fault.
void drop_isolated_failures(FailedSamples& failed, std::int64_t fault_us) {
  std::ranges::sort(failed, {}, &RequestSample::planned_us);
  const std::int64_t max_pause_us = ending_pause_us(failed);
  while (!failed.empty()) {
    // Clients that share a request each have a sample of it.
    const std::int64_t last_us = failed.back()->planned_us;
    const auto earlier = std::find_if(failed.rbegin(), failed.rend(),
                                      [&](const RequestSample* each) { return each->planned_us < last_us; });
    if (last_us - (earlier == failed.rend() ? fault_us : (*earlier)->planned_us) <= max_pause_us) return;
    failed.erase(earlier.base(), failed.end());
  }
}

std::int64_t time_to_last_us(const FailedSamples& failed, const DrillMeasurements& record) {
  if (failed.empty()) return 0;
  return std::max<std::int64_t>(failed.back()->planned_us - record.fault_us, 0) + record.interval_us;
}

// Returns the faulty region in which most of the last requests failed.
std::size_t describe_last_failures(const FailedSamples& failed, const DrillMeasurements& record,
                                   std::size_t regions, FaultEvidence& to) {
  std::array<std::size_t, kRequestOutcomes.size()> ends{};
  std::map<std::size_t, std::size_t> by_region;
  std::size_t located = 0;
  for (const RequestSample* sample : failed) {
    if (sample->planned_us < failed.back()->planned_us - kFailureGapUs) continue;
    ++ends[static_cast<std::size_t>(sample->outcome)];
    if (sample->sent_to != kNoRegion) ++located, ++by_region[sample->sent_to];
  }
  to.last_outcome = static_cast<RequestOutcome>(std::max_element(ends.begin(), ends.end()) - ends.begin());
  std::size_t worst = record.region, with_fault = by_region[worst];
  for (const std::size_t region : record.further_regions) {
    with_fault += by_region[region];
    if (by_region[region] > by_region[worst]) worst = region;
  }
  to.fails_elsewhere = located > 2 * with_fault;
  to.is_everywhere = regions > 1 && record.further_regions.size() + 1 == regions &&
                     std::ranges::all_of(by_region, [](const auto& each) { return each.second > 0; });
  return worst;
}

bool has_stopped_serving(const DrillMeasurements& record, std::size_t region, std::int64_t fault_us) {
  constexpr std::size_t kMinRequests = 5, kOneOf = 10;
  std::size_t sent = 0, served = 0;
  for (const RequestSample& sample : record.samples) {
    const std::int64_t at_us = sample.planned_us - record.fault_us;
    if (sample.sent_to != region || sample.is_copy || at_us < fault_us / 2 || at_us >= fault_us) continue;
    // A request that outlasts the fault shows nothing, and an error response may be the origin's.
    if (sample.ended_us() > record.heal_us) continue;
    ++sent;
    served += sample.succeeded() || sample.outcome >= RequestOutcome::kServerError ? 1 : 0;
  }
  return sent >= kMinRequests && served * kOneOf < sent;
}

}  // namespace

FaultEvidence collect_evidence(const DrillTopology& world, const DrillMeasurements& record,
                               const std::vector<TimelineEvent>& events) {
  FaultEvidence evidence;
  evidence.fault = record.fault;
  evidence.region = world.regions[record.region].name;
  evidence.fault_us = std::min(record.heal_us, record.end_us) - record.fault_us;
  evidence.pause_us =
      config::parse_network_fault(record.dimensions).value_or(config::NetworkFault()).off_ms * 1000;
  evidence.further_faults = record.further_faults;
  for (std::size_t i = 0; i < world.regions.size(); ++i) {
    const bool has_fault = i == record.region || std::ranges::count(record.further_regions, i) > 0;
    if (has_fault && has_stopped_serving(record, i, evidence.fault_us))
      evidence.closed_regions.insert(world.regions[i].name);
  }
  evidence.had_clients = false;
  FailedSamples failed, stale;
  for (const RequestSample& sample : record.samples) {
    const DrillPhase phase = record.drill_phase_for_sample(sample);
    if (phase == DrillPhase::kBefore && sample.served_by == record.region) evidence.had_clients = true;
    if (phase != DrillPhase::kDuring || sample.succeeded()) continue;
    (follows_dns(record.clients[sample.client], sample) ? failed : stale).push_back(&sample);
  }
  evidence.was_stalled = 4 * record.stalled_samples > failed.size();
  drop_isolated_failures(failed, record.fault_us);
  drop_isolated_failures(stale, record.fault_us);
  evidence.last_failure_us = std::min(time_to_last_us(failed, record), evidence.fault_us);
  evidence.stale_last_failure_us = std::min(time_to_last_us(stale, record), evidence.fault_us);
  evidence.has_recovered =
      failed.empty() || evidence.fault_us - evidence.last_failure_us - evidence.pause_us >
                            std::min(ending_pause_us(failed), evidence.fault_us / 4);
  const std::string& region =
      world.regions[describe_last_failures(failed, record, world.regions.size(), evidence)].name;
  if (region != evidence.region)
    evidence.further_cause = *std::ranges::find(record.further_faults, region, &FurtherFault::region);
  const std::int64_t end_us = record.fault_us + evidence.fault_us;
  const auto first = [&](FailoverStep step, std::string_view of) -> std::optional<std::int64_t> {
    const std::vector<const TimelineEvent*> found = find_steps(events, step, of, record.fault_us, end_us);
    return found.empty() ? std::nullopt : std::optional(found[0]->at_us - record.fault_us);
  };
  evidence.verdict_us = first(FailoverStep::kFaultFound, region);
  evidence.map_us = first(FailoverStep::kNewMap, "");
  evidence.answer_us = first(FailoverStep::kLeftDns, region);
  if (evidence.verdict_us) {
    evidence.false_recoveries =
        find_steps(events, FailoverStep::kRecovered, region, record.fault_us + *evidence.verdict_us, end_us)
            .size();
  }
  return evidence;
}

}  // namespace meridian::drill

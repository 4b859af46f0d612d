#include <algorithm>

#include "control-plane/drill/report/number_format.h"
#include "control-plane/drill/report/report.h"

namespace meridian::drill {
namespace {

// Formats the longest blackouts, such as "2 s with new connections (berlin) and 60 s with old DNS answers
// (paris)".
std::string describe_blackouts(const DrillReportData& report) {
  std::vector<std::string> parts;
  for (const ClientKind kind : kClientKinds) {
    const ClientImpactRow* worst = nullptr;
    for (const ClientImpactRow& row : report.rows) {
      if (row.kind == kind && (worst == nullptr || row.figures.blackout_us > worst->figures.blackout_us))
        worst = &row;
    }
    if (worst == nullptr || worst->figures.blackout_us == 0) continue;
    parts.push_back(
        format_duration_us(worst->figures.blackout_us) + " with " + std::string(describe(kind)) + " (" +
        report.topology->places[worst->place].name +
        format_dns_resolver_suffix(*report.topology, report.record->clients[worst->figures.longest]) + ")");
  }
  std::string text;
  for (std::size_t i = 0; i < parts.size(); ++i)
    text += (i == 0 ? "" : i + 1 == parts.size() ? " and " : ", ") + parts[i];
  return text;
}

std::string harm_sentence(const UserOutageStats& harm) {
  if (harm.worst_us == 0) return "Of the users who honour the DNS TTL, none was hurt.";
  return "Of the users who honour the DNS TTL, " + format_percent(harm.users) + " were hurt: for " +
         format_duration_us(harm.median_us) + " in the median, and " + format_duration_us(harm.worst_us) +
         " at worst.";
}

// Describes how many clients changed region, such as "4 of 7 clients of eu-west moved to another region. No
// other client moved."
std::string describe_region_changes(const DrillReportData& report) {
  const std::size_t without_need = report.all.moved_without_need;
  const std::size_t needed = report.moved_from_faulty_regions();
  const auto late =
      static_cast<std::size_t>(std::ranges::count_if(report.moves, [&](const ClientRegionChange& each) {
        return !each.is_bystander && each.at_us > report.record->heal_us;
      }));
  std::string text;
  if (report.affected > 0) {
    text = (needed == 0 ? "None" : format_count(needed)) + " of " +
           format_count_with_noun(report.affected, "client") + " of " + report.faulty_regions() +
           " moved to another region" +
           (late == 0 ? ""
                      : (late == needed ? ", but" : ", " + format_count(late) + " of them") +
                            std::string(" only after the fault")) +
           ". ";
  }
  const std::size_t others = report.all.moved - needed;
  if (others == 0) return text + (text.empty() ? "No client moved." : "No other client moved.");
  return text + format_count_with_noun(others, text.empty() ? "client" : "other client") + " moved" +
         (without_need == others ? " needlessly."
          : without_need == 0    ? ", because requests failed in regions without a fault."
                                 : ", " + format_count(without_need) + " of them needlessly.");
}

// Describes how long the fleet took to detect the fault and to change its DNS answers.
std::string describe_failover_timing(const DrillReportData& report) {
  const std::int64_t fault_us = report.record->fault_us;
  const auto find = [&](FailoverStep step) {
    return find_steps(report.events, step, report.region(), fault_us, report.record->heal_us);
  };
  std::string text;
  if (const auto verdicts = find(FailoverStep::kFaultFound); !verdicts.empty())
    text = "The fleet found after " + format_time_offset(verdicts[0]->at_us - fault_us) + " that " +
           verdicts[0]->text + ". ";
  if (const auto answers = find(FailoverStep::kLeftDns); !answers.empty())
    text += "The first DNS answer without " + report.region() + " came after " +
            format_time_offset(answers[0]->at_us - fault_us) + ".";
  if (text.ends_with(' ')) text.pop_back();
  return text;
}

}  // namespace

std::vector<std::string> summary_sentences(const DrillReportData& report) {
  const DrillMeasurements& record = *report.record;
  if (record.fault_us == INT64_MAX) return {"The drill was stopped before the fault began."};
  const std::int64_t until_us = std::min(record.heal_us, record.end_us);
  std::vector<std::string> sentences = {report.region() + " " + record.describe_faults() + " for " +
                                        format_duration_us(until_us - record.fault_us) + "."};
  sentences.append_range(report.warnings);
  const ClientImpactStats& all = report.all;
  if (all.failed_requests() == 0) {
    sentences.push_back("None of " + format_count_with_noun(all.failure_rate_denominator(), "request") +
                        " failed from then on: " + all.failure_rate_text() + " with 95 % certainty.");
  } else {
    sentences.push_back(format_ratio_as_percent(all.failed_requests(), all.requests) + " of " +
                        format_count_with_noun(all.requests, "request") + " failed from then on.");
    sentences.push_back("The longest time without a good answer was " + describe_blackouts(report) + ".");
    sentences.push_back(harm_sentence(report.harm));
  }
  if (std::string reaction = describe_failover_timing(report); !reaction.empty())
    sentences.push_back(std::move(reaction));
  sentences.push_back(describe_region_changes(report));
  if (report.diagnosis && !report.diagnosis->evidence.problems.empty()) {
    std::string kinds;
    for (const std::string& kind : report.diagnosis->evidence.problems)
      kinds.append(kinds.empty() ? "" : ", ").append(kind);
    sentences.push_back("The fleet reported these problems: " + kinds + ".");
  }
  return sentences;
}

std::vector<std::string> cache_effect_sentences(const DrillReportData& report) {
  const CacheEffectiveness& warmth = report.cache_effect;
  std::vector<std::string> sentences;
  const auto course = [](const auto& of, const auto& text) {
    std::string all;
    for (const auto& each : of) all += (all.empty() ? "" : " → ") + (each ? text(*each) : std::string("-"));
    return all;
  };
  if (warmth.hit_share[0]) {
    sentences.push_back(
        "Answers from caches: " +
        course(warmth.hit_share,
               [](double share) { return format_two_significant_digits(share * 100) + " %"; }) +
        ". " +
        (!warmth.warm_after_us ? "The hit ratio had not recovered when the drill ended."
         : *warmth.warm_after_us > 0
             ? "Back at the previous level after " + format_duration_us(*warmth.warm_after_us) + " (± " +
                   format_duration_us(warmth.warm_step_us) + ")."
             : "Never clearly below the previous level."));
  }
  if (warmth.origin_requests_per_s[0]) {
    sentences.push_back((report.is_lab ? "Requests to the origins: " : "Requests that no cache answered: ") +
                        course(warmth.origin_requests_per_s,
                               [](double rate) { return format_two_significant_digits(rate); }) +
                        " a second" +
                        (warmth.origin_factor.value_or(0) > 1
                             ? ", at most " + format_multiplier(warmth.origin_factor) + " as many"
                             : "") +
                        ".");
  }
  return sentences;
}

std::vector<std::string> measurement_caveats(const DrillReportData& report) {
  const std::string interval = format_duration_us(report.record->interval_us);
  std::vector<std::string> limits = {"Each client sends a request every " + interval +
                                     ", so no time here is more exact than that."};
  if (report.all.sent < report.all.failure_rate_denominator()) {
    limits.push_back("Clients of one place with the same DNS answer share a request: " +
                     format_count(report.all.sent) + " were sent from the fault on.");
  }
  if (report.is_lab) {
    limits.insert(
        limits.end(),
        {"How fast routes converge on the Internet: the lab has none of its routers.",
         "How long resolvers on the Internet keep answers: the clients model each kind.",
         "Browser behaviour after an error: these clients repeat a request only when a kept connection ends.",
         "How much load the other regions can carry: all regions share one machine."});
  } else {
    limits.insert(
        limits.end(),
        {"The impact on single clients elsewhere: all requests came from this machine. Edges report the sum "
         "of the others, as means of 10 s.",
         "The effects of an unplanned outage: a drained region still answers.",
         "How the clients return: that takes longer than the drill. `meridian map show` shows how far they "
         "are."});
  }
  return limits;
}

}  // namespace meridian::drill

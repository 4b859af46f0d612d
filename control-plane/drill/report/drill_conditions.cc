#include "control-plane/drill/report/drill_conditions.h"

#include <optional>
#include <string_view>

#include "control-plane/drill/report/number_format.h"

namespace meridian::drill {
namespace {

// Returns the median latency before the fault, if a lack of processor time had brought it so close to the
// timeout that requests fail without any fault. A slow origin alone is a part of the fleet.
std::optional<std::int64_t> saturated_latency_us(const DrillConditions& conditions,
                                                 const DrillReportData& report) {
  const std::optional<std::int64_t> median_us = report.all.latency[0].p50_us;
  return conditions.was_overloaded && median_us > conditions.timeout_ms * 1000 / 3 ? median_us : std::nullopt;
}

// Only the flaws that the configuration alone proves keep their fixes.
void remove_advice_from_failed_requests(DrillDiagnosis& diagnosis) {
  for (FailureCause& cause : diagnosis.causes) {
    if (!cause.is_flaw || cause.label == kHarmfulMoveLabel) cause.setting = cause.fix = "";
  }
}

// No client of the drill requests the other sites, but their users would exceed any budget.
void add_lost_sites(DrillReportData& report) {
  if (!report.diagnosis || report.budget_checks.empty()) return;
  for (const FailureCause& cause : report.diagnosis->causes) {
    if (cause.label == kSitesWithoutRegionLabel || cause.label == kSitesWithoutOriginLabel)
      report.budget_checks.push_back({"other sites", cause.why, true});
  }
}

// Returns why a run in which the limit held does not show that it holds for a longer fault, or "".
std::string_view why_too_short(const DrillLimitResult& limit, const DrillConditions& conditions,
                               const DrillReportData& report) {
  if (conditions.was_cut_short) return "the drill was interrupted";
  // A blackout that only the end of the fault has ended could have lasted for any time.
  const bool is_blackout = limit.limit_key == "blackout" || limit.limit_key == "new.blackout";
  return is_blackout && report.diagnosis && !report.diagnosis->evidence.has_recovered
             ? "requests still failed when the fault ended"
             : "";
}

}  // namespace

std::string qualify_report(const DrillConditions& conditions, DrillReportData& report) {
  std::string_view why_invalid;
  if (report.diagnosis && !report.diagnosis->evidence.lab_warnings.empty()) {
    report.warnings = report.diagnosis->evidence.lab_warnings;
    why_invalid = "a fault lacked its full effect";
  }
  if (const std::optional<std::int64_t> median_us = saturated_latency_us(conditions, report)) {
    report.warnings.push_back(
        "These figures do not predict your fleet: this machine was overloaded, and the "
        "median request took " +
        format_duration_us(*median_us) + " even before the fault. Lower --rate, or stop other programs.");
    why_invalid = "this machine was overloaded";
    if (report.diagnosis) remove_advice_from_failed_requests(*report.diagnosis);
  } else if (conditions.was_overloaded) {
    report.notes.emplace_back(
        "Lab: this machine was overloaded, which can cause slow answers and needless failovers.");
  }
  for (const std::string& phrase : conditions.unsettled_regions)
    report.warnings.push_back("Before the fault, " + phrase + ", which also moves clients.");
  if (!conditions.only_site.empty())
    report.warnings.push_back("The figures cover only the site " + conditions.only_site +
                              "; --site names another.");
  add_lost_sites(report);
  std::string why_incomplete(why_invalid);
  for (DrillLimitResult& limit : report.budget_checks) {
    const std::string_view why = why_invalid.empty() ? why_too_short(limit, conditions, report) : why_invalid;
    if (limit.is_exceeded || why.empty()) continue;
    limit.is_unproven = true;
    limit.result_text.append("; ").append(why);
    why_incomplete = why;
  }
  return why_incomplete;
}

}  // namespace meridian::drill

#include "control-plane/drill/all/trial_summary.h"
#include "control-plane/drill/report/html_page.h"

namespace meridian::drill {
namespace {

// On narrow screens each table row wraps into three lines: name and result, figures, cause.
constexpr std::string_view kOverviewStyle = R"(h3{font-size:15px;margin:14px 0 0}
li code{white-space:normal;overflow-wrap:anywhere}
@media(max-width:760px){.figures td[data-head]:nth-child(-n+2):before{display:none}
.figures td[data-head]:nth-child(2){text-align:right}
.figures td[data-head]:nth-child(n+3):nth-child(-n+5){flex:1 0 26%}}
)";

std::string problem_section(const TrialSummary& overview) {
  std::string content;
  for (const FailureCauseWithTrials& advice : failure_cause_groups(overview)) {
    std::string trials;
    for (const std::string& name : advice.trials) trials.append(trials.empty() ? "" : ", ").append(name);
    content += html::render_element("h3", "bad", advice.cause.label);
    content.append(html::render_element("p", "faint", trials))
        .append(html::render_element("p", "", advice.cause.why));
    if (!advice.cause.fix.empty()) content += html::render_element("p", "", "Fix: " + advice.cause.fix);
  }
  return content.empty() ? content : html::render_section("Problems", content);
}

ReportTable failure_table(const TrialSummary& overview) {
  ReportTable table{"Failures", {}, std::vector<bool>(kTrialColumns.size()), {}};
  for (const std::string_view column : kTrialColumns) table.columns.emplace_back(column);
  for (const FailureTrial* trial : trials_by_severity(overview)) {
    std::vector<ReportCell>& row = table.rows.emplace_back();
    for (const std::string& text : trial_row_cells(*trial)) row.push_back({text == "-" ? "" : text});
    row[0].style = TextStyle::kStrong;
    row[1].style = trial->grade == TrialGrade::kPassed ? TextStyle::kGood : TextStyle::kBad;
  }
  return table;
}

}  // namespace

std::string to_html(const TrialSummary& overview) {
  std::vector<std::string> improvements;
  for (const FailureCauseWithTrials& advice : improvement_suggestions(overview))
    improvements.push_back(advice.cause.label + ": " + advice.cause.fix);
  std::string body = html::render_element("p", "faint", "Meridian drill of the site " + overview.setup.site);
  body += html::render_element("h1", "", summary_headline(overview)) + problem_section(overview);
  body += html::render_section(failure_table(overview));
  std::vector<std::string> replays;
  for (const FailureTrial* trial : trials_to_replay(overview))
    replays.push_back(trial->name() + " " + std::string(name_of(trial->grade)) + ": `" +
                      trial->replay_command + "`");
  body += html::render_list("Replay", replays);
  body += html::render_list("Within the budget, but could be shorter", improvements);
  body += html::render_list("Notes", summary_notes(overview));
  return html::render_page(
      (overview.seed ? "Drill: random failures of " : "Drill: all failures of ") + overview.setup.site,
      kOverviewStyle, body);
}

}  // namespace meridian::drill

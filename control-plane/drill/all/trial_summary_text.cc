#include <algorithm>
#include <cctype>

#include "control-plane/drill/all/trial_summary.h"

namespace meridian::drill {
namespace {

using TrialCells = std::array<std::string, kTrialColumns.size()>;

// Word-wraps a paragraph. `first` is the prefix of the first line; the other lines are indented by its width.
std::string wrap_paragraph(std::string_view first, std::string_view text) {
  constexpr std::size_t kWidth = 110;
  std::string lines(first);
  std::size_t column = first.size();
  while (!text.empty()) {
    const std::string_view word = text.substr(0, text.find_first_of(" \n"));
    text.remove_prefix(std::min(word.size() + 1, text.size()));
    if (column > first.size() && column + 1 + word.size() > kWidth) {
      lines.append("\n").append(first.size(), ' ');
      column = first.size();
    }
    if (column > first.size()) {
      lines += ' ';
      ++column;
    }
    lines += word;
    column += word.size();
  }
  return lines + "\n";
}

std::string trial_table(const TrialSummary& overview, bool has_colours) {
  const std::vector<const FailureTrial*> trials = trials_by_severity(overview);
  std::vector<TrialCells> rows(1);
  for (std::size_t i = 0; i < kTrialColumns.size(); ++i) {
    for (const char c : kTrialColumns[i]) rows[0][i] += static_cast<char>(std::toupper(c));
  }
  for (const FailureTrial* trial : trials) rows.push_back(trial_row_cells(*trial));
  std::array<std::size_t, kTrialColumns.size()> widths{};
  for (const TrialCells& row : rows) {
    for (std::size_t i = 0; i < row.size(); ++i) widths[i] = std::max(widths[i], row[i].size());
  }
  std::string text;
  for (std::size_t at = 0; at < rows.size(); ++at) {
    const bool is_red = has_colours && at > 0 && trials[at - 1]->grade != TrialGrade::kPassed;
    if (is_red) text += "\033[31m";
    for (std::size_t i = 0; i < widths.size(); ++i) {
      text += rows[at][i];
      if (i + 1 < widths.size()) text.append(widths[i] - rows[at][i].size() + 2, ' ');
    }
    text += is_red ? "\033[0m\n" : "\n";
  }
  return text;
}

}  // namespace

std::string to_text(const TrialSummary& overview, bool has_colours) {
  std::string text = summary_headline(overview) + "\n\n" + trial_table(overview, has_colours);
  const std::vector<FailureCauseWithTrials> problems = failure_cause_groups(overview),
                                            improvements = improvement_suggestions(overview);
  if (!problems.empty()) text += "\nProblems\n";
  for (const FailureCauseWithTrials& advice : problems) {
    std::string head = advice.cause.label;
    for (std::size_t i = 0; i < advice.trials.size(); ++i)
      head.append(i == 0 ? ": " : ", ").append(advice.trials[i]);
    text.append(wrap_paragraph("  - ", head)).append(wrap_paragraph("    ", advice.cause.why));
    if (!advice.cause.fix.empty()) text += wrap_paragraph("    Fix: ", advice.cause.fix);
  }
  const std::vector<const FailureTrial*> replays = trials_to_replay(overview);
  if (!replays.empty()) text += "\nReplay\n";
  for (const FailureTrial* trial : replays)
    text += "  # " + trial->name() + " " + std::string(name_of(trial->grade)) + "\n  " +
            trial->replay_command + "\n";
  if (!improvements.empty()) text += "\nWithin the budget, but could be shorter\n";
  for (const FailureCauseWithTrials& advice : improvements)
    text += wrap_paragraph("  - ", advice.cause.label + ": " + advice.cause.fix);
  text += "\nNotes\n";
  for (const std::string& note : summary_notes(overview)) text += wrap_paragraph("  - ", note);
  return text;
}

}  // namespace meridian::drill

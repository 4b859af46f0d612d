#include "control-plane/cli/doctor/findings.h"

#include "lib/wire/json.h"

namespace meridian::doctor {
namespace {

constexpr Severity kLevels[] = {Severity::kError, Severity::kWarning, Severity::kUnknown};

std::string_view name_of(Severity level) {
  switch (level) {
    case Severity::kError:
      return "wrong";
    case Severity::kWarning:
      return "warning";
    case Severity::kUnknown:
      break;
  }
  return "unknown";
}

std::string counted(std::size_t count, std::string_view one, std::string_view more) {
  return std::to_string(count).append(" ").append(count == 1 ? one : more);
}

// Joins names for a sentence, such as "edge.yaml and the fleet of control-1".
std::string joined(const std::vector<std::string>& names) {
  std::string text;
  for (std::size_t i = 0; i < names.size(); ++i)
    text.append(i == 0 ? "" : i + 1 == names.size() ? " and " : ", ").append(names[i]);
  return text;
}

// Appends `text`, indenting its continuation lines by `indent`.
void append_lines(std::string_view text, std::size_t indent, std::string& to) {
  for (const char c : text) {
    to += c;
    if (c == '\n') to.append(indent, ' ');
  }
  to += '\n';
}

void append(const DiagnosticFinding& finding, std::string& to) {
  constexpr std::size_t kIndent = 2;
  constexpr std::string_view kNext = "  Next: ";
  to.append(name_of(finding.level)).append(": ").append(finding.where).append(": ");
  append_lines(finding.what, kIndent, to);
  if (finding.level == Severity::kUnknown) return;
  append_lines(finding.consequence, kIndent, to.append(kIndent, ' '));
  append_lines(finding.remedy, kNext.size(), to.append(kNext));
}

}  // namespace

std::string join_first_few_names(const std::vector<std::string>& names) {
  constexpr std::size_t kMax = 8;
  std::string text;
  for (std::size_t i = 0; i < names.size() && i < kMax; ++i) text.append(i == 0 ? "" : ", ").append(names[i]);
  return names.size() > kMax ? text + " and " + std::to_string(names.size() - kMax) + " more" : text;
}

std::string to_text(const DiagnosticFindings& findings, bool is_verbose) {
  std::string text;
  for (const Severity level : kLevels) {
    for (const DiagnosticFinding& finding : findings.all()) {
      if (finding.level == level && (level != Severity::kUnknown || is_verbose)) append(finding, text);
    }
  }
  return text;
}

std::string format_findings_summary(const DiagnosticFindings& findings,
                                    const std::vector<std::string>& examined, bool is_verbose) {
  const std::size_t wrong = findings.count(Severity::kError);
  const std::size_t warnings = findings.count(Severity::kWarning);
  const std::size_t unknown = findings.count(Severity::kUnknown);
  std::string text = wrong + warnings == 0 ? "nothing is wrong with " + joined(examined) : std::string();
  if (wrong > 0) text += counted(wrong, "thing is wrong", "things are wrong");
  if (warnings > 0) text += (wrong > 0 ? ", " : "") + counted(warnings, "warning", "warnings");
  if (unknown > 0 && !is_verbose)
    text += "; " + counted(unknown, "thing", "things") + " could not be checked: see --verbose";
  return text;
}

std::string to_json(const DiagnosticFindings& findings, const std::vector<std::string>& examined) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("examined").begin_array();
  for (const std::string& each : examined) writer.string(each);
  writer.end_array();
  writer.key("wrong").number(findings.count(Severity::kError));
  writer.key("warnings").number(findings.count(Severity::kWarning));
  writer.key("findings").begin_array();
  for (const DiagnosticFinding& finding : findings.all()) {
    writer.begin_object().key("level").string(name_of(finding.level)).key("check").string(finding.check);
    writer.key("where").string(finding.where).key("what").string(finding.what);
    if (finding.level != Severity::kUnknown)
      writer.key("means").string(finding.consequence).key("next").string(finding.remedy);
    writer.end_object();
  }
  writer.end_array().end_object();
  return text + "\n";
}

}  // namespace meridian::doctor

#pragma once

#include <string>

#include "control-plane/cli/doctor/file_checks.h"
#include "control-plane/cli/doctor/findings.h"

namespace meridian::doctor {

// An edge of two workers on a machine that has enough of everything.
inline DiagnosticContext sound() {
  DiagnosticContext subject;
  subject.file = "edge.yaml";
  subject.edge.emplace();
  subject.edge->workers = 2;
  subject.limits = {100'000, 8 * config::kMiB, 8 * config::kGiB};
  subject.kernel = {65'530, "6.1.0", false};
  return subject;
}

// What a check finds, as "wrong: ..." or "warning: ..." a line.
inline std::string found_by(void (*check)(const DiagnosticContext&, DiagnosticFindings&),
                            const DiagnosticContext& subject) {
  DiagnosticFindings findings;
  check(subject, findings);
  std::string text;
  for (const DiagnosticFinding& each : findings.all())
    text += (each.level == Severity::kError     ? "wrong: "
             : each.level == Severity::kWarning ? "warning: "
                                                : "unknown: ") +
            each.what + "\n";
  return text;
}

}  // namespace meridian::doctor

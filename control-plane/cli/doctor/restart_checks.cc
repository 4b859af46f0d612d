#include <utility>

#include "control-plane/cli/doctor/edge_status.h"
#include "control-plane/cli/doctor/file_checks.h"

// Checks for binary or configuration changes that the running program has not loaded yet.
namespace meridian::doctor {

void check_pending_restart(const DiagnosticContext& subject, DiagnosticFindings& to) {
  if (!subject.running_program) return;
  const std::string unit = systemd_unit_name(subject);
  if (!subject.running_program->is_replaced)
    to.add_inconclusive("only root can see which program runs as " + unit);
  if (subject.running_program->is_replaced.value_or(false))
    to.add_warning("the file of the program has been replaced, and the old program still runs (process " +
                       subject.running_program->process + ")",
                   "The fixes of the newer release are not in effect yet.",
                   "Run `systemctl restart " + unit + "` at a quiet time" +
                       (subject.edge ? ", or send the edge SIGUSR2: then no request is lost." : "."));
  if (!subject.edge) return;
  if (!subject.status)
    return to.add_inconclusive("cannot ask the edge which changes need a restart: " + subject.status_error);
  // The configuration version looks like "1a2b+7": the local file's version, then the fleet configuration's.
  const std::string version = json_member_text(*subject.status, "config");
  if (version.substr(0, version.find('+')) != subject.edge->version)
    to.add_warning("the file was changed after the running edge had read it",
                   "The edge still uses the previous configuration.",
                   "Run `systemctl reload meridian-edge`. The edge says what else it needs.");
  report_pending_restart(*subject.status, to);
}

void check_edge_status(const DiagnosticContext& subject, DiagnosticFindings& to) {
  if (!subject.status) return;
  for (ListedProblem& problem : read_listed_problems(*subject.status, "problems"))
    to.add_problem(std::move(problem));
  report_edge_internal_problems(*subject.status, to);
}

}  // namespace meridian::doctor

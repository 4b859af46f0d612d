#include "control-plane/cli/doctor/doctor.h"

#include <algorithm>

#include "control-plane/cli/doctor/file_checks.h"

namespace meridian::doctor {
namespace {

void run_checks(const DiagnosticContext& subject, const std::string& where, DiagnosticFindings& to) {
  for (const ConfigFileCheck& check : all_config_file_checks()) {
    to.set_current_check(check.name, where);
    check.run(subject, to);
  }
}

Result<void> examine(const std::string& file, const std::vector<RunningProgram>& programs, DoctorReport& to) {
  const Result<DiagnosticContext> subject = load_diagnostic_context(file, programs);
  if (!subject) return Failure(subject.error());
  run_checks(*subject, file, to.findings);
  to.examined.push_back(file);
  return {};
}

// Runs the checks that need no configuration file.
Result<void> examine_without_config(const RunningProgram& program, DoctorReport& to) {
  const std::string name = program.name + " (process " + program.process + ")";
  const Result<DiagnosticContext> subject = load_context_without_file(program);
  if (!subject) return Failure(subject.error());
  run_checks(*subject, name, to.findings);
  to.findings.set_current_check("configuration", name);
  if (!program.why_no_file.empty()) to.findings.add_inconclusive(program.why_no_file);
  if (!subject->status_error.empty())
    to.findings.add_inconclusive("cannot ask the edge for its problems: " + subject->status_error);
  to.examined.push_back(name);
  return {};
}

}  // namespace

Result<void> diagnose_config_file(const std::string& file, DoctorReport& to) {
  return examine(file, running_programs(), to);
}

Result<void> diagnose_local_machine(DoctorReport& to) {
  std::vector<RunningProgram> programs = running_programs();
  std::erase_if(programs, [](const RunningProgram& program) { return program.has_other_network; });
  for (const RunningProgram& program : programs) {
    if (std::find(to.examined.begin(), to.examined.end(), program.file) != to.examined.end()) continue;
    auto examined =
        program.file.empty() ? examine_without_config(program, to) : examine(program.file, programs, to);
    if (!examined) return examined;
  }
  return {};
}

Result<void> diagnose_fleet(const std::vector<std::string>& urls, const TlsClientOptions& trust,
                            const FleetApiCallbacks& calls, DoctorReport& to) {
  const Result<FleetStatus> fleet = collect_fleet_status(urls, trust, calls);
  if (!fleet) return Failure(fleet.error());
  for (const FleetDiagnosticCheck& check : fleet_checks()) {
    to.findings.set_current_check(check.name, kFleetLocation);
    check.run(*fleet, to.findings);
  }
  to.examined.emplace_back(kFleetLocation);
  return {};
}

}  // namespace meridian::doctor

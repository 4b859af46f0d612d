#include "control-plane/cli/monitoring/doctor_command.h"

#include <algorithm>
#include <filesystem>

#include "control-plane/cli/client/api_session.h"
#include "control-plane/cli/client/login.h"
#include "control-plane/cli/doctor/doctor.h"
#include "control-plane/cli/output/output.h"

namespace meridian::cli {
namespace {

// Total timeout for requests to the control plane, in case a node hangs.
constexpr std::int64_t kApiTimeoutMs = 15'000;

Result<void> examine_fleet(const std::string& login_path, doctor::DoctorReport& to) {
  const Result<SavedLogin> login = read_login(login_path);
  if (!login) return Failure(login.error());
  const auto session = ApiSession::open(*login);
  if (!session) return Failure(session.error());
  (*session)->set_timeout(kApiTimeoutMs);
  (*session)->wait_for_restarting_nodes();
  TlsClientOptions trust;
  trust.ca_file = login->ca_file;
  trust.pin = login->pin;
  const doctor::FleetApiCallbacks calls = {
      [&](const std::string& target) { return (*session)->request_json("GET", target); },
      [&](const std::string& target, std::string_view name) {
        return (*session)->fetch_all_pages(target, name);
      },
      login->token};
  return doctor::diagnose_fleet(login->servers, trust, calls, to);
}

Result<void> examine(const CliOptions& options, doctor::DoctorReport& to) {
  for (const std::string& file : options.files) {
    if (auto examined = doctor::diagnose_config_file(file, to); !examined) return examined;
  }
  for (const std::string& url : options.http3_urls) {
    if (auto examined = doctor::diagnose_http3(url, to); !examined) return examined;
  }
  if (!to.examined.empty()) return {};
  if (auto examined = doctor::diagnose_local_machine(to); !examined) return examined;
  const std::string login = options.login_file.empty() ? default_login_path() : options.login_file;
  std::error_code failed;
  const bool has_login = !options.login_file.empty() || std::filesystem::exists(login, failed);
  Result<void> fleet = has_login ? examine_fleet(login, to) : Result<void>();
  if (has_login && (fleet || to.examined.empty())) return fleet;
  if (!fleet) {
    // Record the failure as a finding, so that the local results are still reported.
    to.findings.set_current_check("login", doctor::kFleetLocation);
    to.findings.add_error(fleet.error().context, "The fleet cannot be checked.",
                          "Correct that, or log in again with `meridian login`.");
  }
  if (!to.examined.empty()) return {};
  return make_user_error(
      "there is nothing to look at: no program of Meridian runs in this network namespace, and you are not "
      "logged in to a fleet. Name a configuration: meridian doctor --file edge.yaml");
}

// Replaces control characters except newlines, because names and responses from other hosts are untrusted.
std::string sanitize_for_terminal(const std::string& text) {
  std::string clean;
  for (std::size_t begin = 0; begin < text.size();) {
    const std::size_t end = std::min(text.find('\n', begin), text.size());
    clean.append(replace_control_chars(std::string_view(text).substr(begin, end - begin), '?'));
    if (end < text.size()) clean += '\n';
    begin = end + 1;
  }
  return clean;
}

}  // namespace

Result<void> run_doctor(const CliOptions& options) {
  doctor::DoctorReport found;
  if (auto examined = examine(options, found); !examined) return examined;
  found.findings.remove_duplicate_causes();
  const std::string end =
      sanitize_for_terminal(doctor::format_findings_summary(found.findings, found.examined, options.verbose));
  print(options.json ? doctor::to_json(found.findings, found.examined)
                     : sanitize_for_terminal(doctor::to_text(found.findings, options.verbose)));
  if (found.findings.count(doctor::Severity::kError) > 0) return make_user_error(end);
  if (!options.json) print(end + "\n");
  return {};
}

}  // namespace meridian::cli

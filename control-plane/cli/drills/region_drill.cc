#include "control-plane/cli/drills/region_drill.h"

#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "control-plane/cli/client/api_session.h"
#include "control-plane/cli/client/login.h"
#include "control-plane/cli/output/output.h"
#include "control-plane/drill/all/drill_all.h"

namespace meridian::cli {
namespace {

// API request timeout during a drill. It is short, because the injected fault may affect the control node.
constexpr std::int64_t kNodeAnswerMs = 5000;

Result<drill::ApiRequestFn> open_fleet(const std::string& login_file) {
  const Result<SavedLogin> login = read_login(login_file);
  if (!login) return Failure(login.error());
  Result<std::unique_ptr<ApiSession>> opened = ApiSession::open(*login);
  if (!opened) return Failure(opened.error());
  return drill::ApiRequestFn(
      [session = std::shared_ptr<ApiSession>(*std::move(opened))](
          const std::string& method, const std::string& target, const std::string& body) {
        session->set_timeout(kNodeAnswerMs);
        return session->request_json(method, target, body);
      });
}

// Checks that the report file is writable, so that a long drill does not fail at its end.
Result<void> check_writable(const std::string& file) {
  if (file.empty()) return {};
  std::error_code failed;
  const std::string folder = std::filesystem::path(file).parent_path();
  const std::string place = std::filesystem::exists(file, failed) ? file : folder.empty() ? "." : folder;
  if (::access(place.c_str(), W_OK) == 0) return {};
  return make_user_error("cannot write " + file + ": " + std::strerror(errno));
}

Result<void> write_report(const std::string& file, const std::string& text) {
  if (file.empty() || (std::ofstream(file, std::ios::binary) << text).flush()) return {};
  return make_user_error("cannot write " + file);
}

}  // namespace

Result<void> run_drill(const CliOptions& options) {
  const bool has_colours = ::isatty(STDOUT_FILENO) == 1 && std::getenv("NO_COLOR") == nullptr;
  if (!options.drill.is_lab_drill() &&
      !(options.drill.dimensions.empty() && options.drill.further_faults.empty()))
    return make_user_error("--network and --with are for labs: add --fleet, --world or --lab");
  if (!options.drill.log_file.empty() && !options.drill.is_lab_drill())
    return make_user_error("--log is for labs: add --fleet, --world or --lab");
  if (!options.drill.json_file.empty() && options.drill.json_file == options.drill.html_file)
    return make_user_error("--json and --html name the same file");
  for (const std::string& file : {options.drill.json_file, options.drill.html_file}) {
    if (auto has_place = check_writable(file); !has_place) return has_place;
  }
  const Result<drill::DrillResult> outcome =
      options.drill.runs_trials      ? drill::run_all_drills(options.drill, has_colours)
      : options.drill.is_lab_drill() ? drill::run_lab_drill(options.drill, open_fleet, has_colours)
                                     : run_fleet_drill(options, open_fleet, has_colours);
  if (!outcome) return Failure(outcome.error());
  print(options.json ? outcome->json : outcome->text);
  if (auto written = write_report(options.drill.json_file, outcome->json); !written) return written;
  if (auto written = write_report(options.drill.html_file, outcome->html); !written) return written;
  if (outcome->exceeded_limits.empty() && !outcome->why_incomplete.empty())
    return fail(ErrorCode::kIo, ErrorSource::kOperator,
                "the drill is incomplete: " + outcome->why_incomplete);
  if (outcome->exceeded_limits.empty()) return {};
  std::string text;
  for (const std::string& limit : outcome->exceeded_limits)
    text.append(text.empty() ? "" : "\nmeridian: ").append("over budget: " + limit);
  return fail(ErrorCode::kRefused, ErrorSource::kClient, std::move(text));
}

}  // namespace meridian::cli

#include "control-plane/drill/environment/lab_process.h"

#include <fcntl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "control-plane/drill/environment/owned_descriptor.h"
#include "lib/geo/database.h"

namespace meridian::drill {
namespace {

Failure no_lab(const std::string& why) {
  return fail(ErrorCode::kIo, ErrorSource::kOperator, "the lab did not start: " + why);
}

// Returns the meridian-lab next to this executable, or else the bare name for a PATH lookup.
std::string lab_program() {
  std::error_code error;
  const std::filesystem::path beside =
      std::filesystem::read_symlink("/proc/self/exe", error).parent_path() / "meridian-lab";
  return std::filesystem::exists(beside, error) ? beside.string() : "meridian-lab";
}

}  // namespace

std::vector<std::string> append_lab_arguments(std::vector<std::string> words, const LabOptions& options) {
  const auto add = [&](const char* option, const std::string& value) {
    if (!value.empty()) words.insert(words.end(), {option, value});
  };
  add("--world", options.world);
  add("--fleet", options.fleet);
  add("--site", options.site);
  for (const std::string& origin : options.origins) add("--origin", origin);
  for (const std::string& file : options.geo_files) add("--geo", file);
  if (options.is_https) words.emplace_back("--https");
  return words;
}

Result<void> check_geo_files(const LabOptions& options) {
  for (const std::string& file : options.geo_files) {
    if (const Result<geo::GeoDatabase> read = geo::read_database(file, UINT64_MAX); !read)
      return fail(ErrorCode::kInvalid, ErrorSource::kOperator, "--geo: " + read.error().context);
  }
  return {};
}

Result<std::unique_ptr<LabProcess>> LabProcess::start(const LabOptions& options) {
  std::unique_ptr<LabProcess> lab(new LabProcess());
  std::error_code failed;
  std::string folder = (std::filesystem::temp_directory_path(failed) / "meridian-drill-XXXXXX").string();
  if (failed) return no_lab("the folder for temporary files (TMPDIR): " + failed.message());
  if (::mkdtemp(folder.data()) == nullptr) return no_lab(folder + ": " + std::strerror(errno));
  lab->folder_ = folder;
  int input[2];
  int output[2];
  if (::pipe2(input, O_CLOEXEC) != 0) return no_lab(std::strerror(errno));
  const OwnedDescriptor its_input(input[0]);
  lab->input_ = input[1];
  if (::pipe2(output, O_CLOEXEC) != 0) return no_lab(std::strerror(errno));
  lab->output_ = output[0];
  {
    const OwnedDescriptor its_output(output[1]);
    const Result<pid_t> pid =
        spawn_process(append_lab_arguments({lab_program(), "--state", folder, "--remove-state"}, options),
                      its_input.get(), its_output.get(), lab->errors_.fd());
    if (!pid) return no_lab(pid.error().context + "; is the package meridian-lab installed?");
    lab->pid_ = *pid;
  }
  if (const Result<void> ready = lab->wait_until_ready(); !ready) return Failure(ready.error());
  return lab;
}

Result<void> LabProcess::wait_until_ready() const {
  std::string output_text;
  char buffer[4096];
  while (true) {
    const ssize_t got = ::read(output_, buffer, sizeof buffer);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return no_lab(stderr_text().empty() ? "meridian-lab has exited" : stderr_text());
    output_text.append(buffer, static_cast<std::size_t>(got));
    if (output_text.starts_with("ready\n") || output_text.find("\nready\n") != std::string::npos) return {};
  }
}

LabProcess::~LabProcess() {
  if (input_ >= 0) ::close(input_);
  if (pid_ > 0) ::waitpid(pid_, nullptr, 0);
  if (output_ >= 0) ::close(output_);
  std::error_code error;
  if (!folder_.empty()) std::filesystem::remove_all(folder_, error);
}

}  // namespace meridian::drill

#include "control-plane/cli/drill/own_lab.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>
#include <filesystem>

#include "control-plane/cli/drill/descriptor.h"

extern char** environ;

namespace meridian::drill {
namespace {

Failure no_lab(const std::string& why) {
  return fail(ErrorCode::kIo, ErrorSource::kOperator, "the lab did not start: " + why);
}

// Beside this program, else wherever the shell would look.
std::string lab_program() {
  std::error_code error;
  const std::filesystem::path beside =
      std::filesystem::read_symlink("/proc/self/exe", error).parent_path() / "meridian-lab";
  return std::filesystem::exists(beside, error) ? beside.string() : "meridian-lab";
}

}  // namespace

Result<std::unique_ptr<OwnLab>> OwnLab::start(const std::string& world) {
  std::unique_ptr<OwnLab> lab(new OwnLab());
  std::error_code failed;
  std::string folder = (std::filesystem::temp_directory_path(failed) / "meridian-drill-XXXXXX").string();
  if (failed) return no_lab("the folder for temporary files (TMPDIR): " + failed.message());
  if (::mkdtemp(folder.data()) == nullptr) return no_lab(folder + ": " + std::strerror(errno));
  lab->folder_ = folder;
  int input[2];
  int output[2];
  if (::pipe2(input, O_CLOEXEC) != 0) return no_lab(std::strerror(errno));
  const Descriptor its_input(input[0]);
  lab->input_ = input[1];
  if (::pipe2(output, O_CLOEXEC) != 0) return no_lab(std::strerror(errno));
  lab->output_ = output[0];
  const std::string program = lab_program();
  {
    const Descriptor its_output(output[1]);
    posix_spawn_file_actions_t actions;
    ::posix_spawn_file_actions_init(&actions);
    ::posix_spawn_file_actions_adddup2(&actions, its_input.get(), STDIN_FILENO);
    ::posix_spawn_file_actions_adddup2(&actions, its_output.get(), STDOUT_FILENO);
    // Ctrl-C is for the drill, which still needs the lab then.
    posix_spawnattr_t attributes;
    ::posix_spawnattr_init(&attributes);
    ::posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP);
    std::string words[] = {program, "--world", world, "--state", folder};
    char* const arguments[] = {words[0].data(), words[1].data(), words[2].data(),
                               words[3].data(), words[4].data(), nullptr};
    const int error = ::posix_spawnp(&lab->pid_, program.c_str(), &actions, &attributes, arguments, environ);
    ::posix_spawn_file_actions_destroy(&actions);
    ::posix_spawnattr_destroy(&attributes);
    if (error != 0) {
      lab->pid_ = -1;
      return no_lab(program + ": " + std::strerror(error));
    }
  }
  if (const Result<void> ready = lab->wait_until_ready(); !ready) return Failure(ready.error());
  return lab;
}

Result<void> OwnLab::wait_until_ready() const {
  std::string said;
  char buffer[4096];
  while (true) {
    const ssize_t got = ::read(output_, buffer, sizeof buffer);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return no_lab("meridian-lab has exited; its own message says why");
    said.append(buffer, static_cast<std::size_t>(got));
    if (said.starts_with("ready\n") || said.find("\nready\n") != std::string::npos) return {};
  }
}

OwnLab::~OwnLab() {
  if (input_ >= 0) ::close(input_);
  if (pid_ > 0) ::waitpid(pid_, nullptr, 0);
  if (output_ >= 0) ::close(output_);
  std::error_code error;
  if (!folder_.empty()) std::filesystem::remove_all(folder_, error);
}

}  // namespace meridian::drill

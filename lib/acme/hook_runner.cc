#include "lib/acme/hook_runner.h"

#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <system_error>
#include <utility>

namespace meridian::acme {
namespace {

constexpr std::int64_t kHookPollMs = 20;
constexpr std::size_t kKeptHookOutputBytes = 500;
constexpr int kHookReadsPerPoll = 16;

// Starts the program in a process group of its own, with default signal handling and no descriptors but the
// standard three. Returns 0, or an error number.
int spawn_hook(std::vector<std::string>& arguments, int output_fd, pid_t& pid) {
  std::vector<char*> pointers;
  pointers.reserve(arguments.size() + 1);
  for (std::string& each : arguments) pointers.push_back(each.data());
  pointers.push_back(nullptr);
  posix_spawn_file_actions_t files;
  ::posix_spawn_file_actions_init(&files);
  ::posix_spawn_file_actions_adddup2(&files, output_fd, STDOUT_FILENO);
  ::posix_spawn_file_actions_adddup2(&files, output_fd, STDERR_FILENO);
  ::posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  ::posix_spawn_file_actions_addclosefrom_np(&files, STDERR_FILENO + 1);
  posix_spawnattr_t attributes;
  ::posix_spawnattr_init(&attributes);
  sigset_t signals;
  sigemptyset(&signals);
  ::posix_spawnattr_setsigmask(&attributes, &signals);
  sigfillset(&signals);
  ::posix_spawnattr_setsigdefault(&attributes, &signals);
  ::posix_spawnattr_setflags(&attributes,
                             POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF);
  const int error = ::posix_spawn(&pid, pointers.front(), &files, &attributes, pointers.data(), environ);
  ::posix_spawnattr_destroy(&attributes);
  ::posix_spawn_file_actions_destroy(&files);
  return error;
}

}  // namespace

HookRunner::HookRunner(EventLoop& loop)
    : loop_(loop), timer_(loop, [this] { pid_ == 0 ? start_next() : poll_child(); }) {}

HookRunner::~HookRunner() {
  if (pid_ != 0) kill_child();
  if (output_fd_ >= 0) ::close(output_fd_);
}

bool HookRunner::enqueue(Command command) {
  if (commands_.size() == kMaxQueuedCommands) return false;
  commands_.push_back(std::move(command));
  timer_.arm(0);
  return true;
}

void HookRunner::start_next() {
  if (commands_.empty()) return;
  std::array<int, 2> ends{};
  int error = ::pipe2(ends.data(), O_CLOEXEC) == 0 ? 0 : errno;
  if (error == 0) {
    output_fd_ = ends[0];
    ::fcntl(output_fd_, F_SETFL, O_NONBLOCK);
    error = spawn_hook(commands_.front().arguments, ends[1], pid_);
    ::close(ends[1]);
  }
  if (error != 0) return finish("cannot be started: " + std::generic_category().message(error));
  deadline_ms_ = loop_.now_ms() + commands_.front().timeout_ms;
  timer_.arm(kHookPollMs);
}

void HookRunner::poll_child() {
  int status = 0;
  const pid_t ended = ::waitpid(pid_, &status, WNOHANG);
  const int error = errno;
  read_output();
  if (ended < 0) return finish("has no exit status: " + std::generic_category().message(error));
  if (ended > 0 && !WIFEXITED(status)) return finish("ended by signal " + std::to_string(WTERMSIG(status)));
  if (ended > 0)
    return finish(WEXITSTATUS(status) == 0 ? ""
                                           : "exited with status " + std::to_string(WEXITSTATUS(status)));
  if (loop_.now_ms() < deadline_ms_) return timer_.arm(kHookPollMs);
  kill_child();
  finish("did not exit within " + std::to_string(commands_.front().timeout_ms / 1000) + " s");
}

void HookRunner::read_output() {
  std::array<char, 4096> buffer{};
  for (int i = 0; i < kHookReadsPerPoll; ++i) {
    const ssize_t count = ::read(output_fd_, buffer.data(), buffer.size());
    if (count <= 0) return;
    output_.append(buffer.data(), static_cast<std::size_t>(count));
    if (output_.size() > kKeptHookOutputBytes) output_.erase(0, output_.size() - kKeptHookOutputBytes);
  }
}

void HookRunner::kill_child() {
  ::kill(-pid_, SIGKILL);
  ::kill(pid_, SIGKILL);  // the program may have left its process group
  ::waitpid(pid_, nullptr, 0);
}

void HookRunner::finish(const std::string& error) {
  pid_ = 0;
  if (output_fd_ >= 0) ::close(std::exchange(output_fd_, -1));
  std::string output = std::exchange(output_, "");
  output.erase(output.find_last_not_of(" \r\n") + 1);
  const Command command = std::move(commands_.front());
  commands_.pop_front();
  timer_.arm(0);
  command.done(error.empty() || output.empty() ? error : error + ": " + output);
}

}  // namespace meridian::acme

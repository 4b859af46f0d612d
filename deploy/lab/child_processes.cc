#include "deploy/lab/child_processes.h"

#include <fcntl.h>
#include <sched.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>

#include "lib/base/check.h"

namespace meridian::lab {
namespace {

Failure cannot(const std::string& what, int error) {
  return fail(ErrorCode::kIo, ErrorSource::kOperator, "cannot " + what + ": " + std::strerror(error));
}

// Main function of the PID namespace's init process: waits until the lab exits. Other inherited descriptors
// close when it exits.
[[noreturn]] void run_namespace_init(int lifeline) {
  // Ignore SIGCHLD, so that orphans reparented to this process are reaped automatically.
  std::signal(SIGCHLD, SIG_IGN);
  setsid();
  char nothing = 0;
  while (read(lifeline, &nothing, 1) < 0 && errno == EINTR) {
  }
  _exit(0);
}

std::string read_to_end(int fd) {
  std::string text;
  char piece[4096];
  for (ssize_t size; (size = read(fd, piece, sizeof piece)) > 0;)
    text.append(piece, static_cast<std::size_t>(size));
  return text;
}

std::string how_it_ended(int status) {
  if (WIFSIGNALED(status)) return "was killed by signal " + std::to_string(WTERMSIG(status));
  return "exited with status " + std::to_string(WEXITSTATUS(status));
}

}  // namespace

Result<std::unique_ptr<ChildProcesses>> ChildProcesses::create() {
  std::unique_ptr<ChildProcesses> programs(new ChildProcesses());
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return cannot("create a pipe", errno);
  programs->lifeline_ = ends[1];
  programs->own_pid_namespace_fd_ = open("/proc/self/ns/pid", O_RDONLY | O_CLOEXEC);
  if (unshare(CLONE_NEWPID) != 0) return cannot("create a PID namespace", errno);
  programs->init_pid_ = fork();
  if (programs->init_pid_ == 0) {
    close(ends[1]);
    run_namespace_init(ends[0]);
  }
  const int error = errno;
  close(ends[0]);
  if (programs->init_pid_ < 0) return cannot("start a process", error);
  programs->child_pid_namespace_fd_ = open("/proc/self/ns/pid_for_children", O_RDONLY | O_CLOEXEC);
  if (programs->child_pid_namespace_fd_ < 0) return cannot("open the PID namespace of the programs", errno);
  // Switch back to the lab's own PID namespace, because a process whose children go to another one cannot
  // create threads.
  if (setns(programs->own_pid_namespace_fd_, CLONE_NEWPID) != 0)
    return cannot("return to the lab's own PID namespace", errno);
  return programs;
}

ChildProcesses::~ChildProcesses() {
  for (const int fd : {lifeline_, own_pid_namespace_fd_, child_pid_namespace_fd_}) {
    if (fd >= 0) close(fd);
  }
  // Reap all children: the init process exits only after all others, and they stay zombies until the lab
  // reaps them.
  while (waitpid(-1, nullptr, 0) > 0 || errno == EINTR) {
  }
}

Result<pid_t> ChildProcesses::spawn(const LabNetwork& network, const std::vector<std::string>& words,
                                    const std::string& log, int output_fd) {
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (const std::string& word : words) arguments.push_back(const_cast<char*>(word.c_str()));
  arguments.push_back(nullptr);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addopen(&files, STDERR_FILENO, log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
  posix_spawn_file_actions_adddup2(&files, output_fd < 0 ? STDERR_FILENO : output_fd, STDOUT_FILENO);
  // Start the child in a new session, so that Ctrl-C reaches only the lab.
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSID);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(&attributes, &none);
  sigset_t ignored;
  sigemptyset(&ignored);
  sigaddset(&ignored, SIGPIPE);
  posix_spawnattr_setsigdefault(&attributes, &ignored);
  pid_t pid = -1;
  int error = EPERM;
  {
    const LabNetwork::NamespaceGuard guard(network);
    if (guard.is_entered() && setns(child_pid_namespace_fd_, CLONE_NEWPID) == 0)
      error = posix_spawn(&pid, arguments[0], &files, &attributes, arguments.data(), environ);
    CHECK(setns(own_pid_namespace_fd_, CLONE_NEWPID) == 0);
  }
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (error != 0) return cannot("start " + words[0], error);
  return pid;
}

Result<pid_t> ChildProcesses::start(const LabNetwork& network, const std::vector<std::string>& words,
                                    const std::string& log) {
  return spawn(network, words, log, -1);
}

Result<std::vector<std::string>> ChildProcesses::run_commands(
    const LabNetwork& network, const std::vector<std::vector<std::string>>& commands,
    const std::string& log) {
  struct Running {
    Result<pid_t> pid;
    int output_fd;
  };
  std::vector<Running> running;
  for (const std::vector<std::string>& words : commands) {
    int ends[2] = {-1, -1};
    if (pipe2(ends, O_CLOEXEC) != 0) return cannot("create a pipe", errno);
    running.push_back({spawn(network, words, log, ends[1]), ends[0]});
    close(ends[1]);
  }
  std::vector<std::string> outputs;
  std::string trouble;
  for (const auto& [pid, output_fd] : running) {
    const std::string& program = commands[outputs.size()][0];
    outputs.push_back(read_to_end(output_fd));
    close(output_fd);
    int status = 0;
    if (pid) waitpid(*pid, &status, 0);
    if (!pid) trouble = pid.error().context;
    if (status != 0) trouble = "'" + program + "' " + how_it_ended(status);
  }
  if (!trouble.empty()) return fail(ErrorCode::kIo, ErrorSource::kOperator, trouble);
  return outputs;
}

std::vector<ChildProcesses::ExitedProcess> ChildProcesses::reap_exited() {
  std::vector<ExitedProcess> ended;
  int status = 0;
  for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) ended.push_back({pid, how_it_ended(status)});
  return ended;
}

void ChildProcesses::kill(const std::vector<pid_t>& pids) {
  for (const pid_t pid : pids) ::kill(pid, SIGKILL);
  for (const pid_t pid : pids) waitpid(pid, nullptr, 0);
}

std::string find_program(const std::string& name) {
  const char* const path = std::getenv("PATH");
  // Also search /usr/sbin, where Debian installs servers but which a user's PATH lacks.
  std::string folders = (path == nullptr ? std::string() : std::string(path) + ":") + "/usr/sbin:/usr/bin";
  while (!folders.empty()) {
    const std::size_t end = std::min(folders.find(':'), folders.size());
    std::string file = folders.substr(0, end) + "/" + name;
    if (access(file.c_str(), X_OK) == 0) return file;
    folders.erase(0, end + 1);
  }
  return "";
}

}  // namespace meridian::lab

#pragma once

#include <sys/types.h>

#include <memory>
#include <string>
#include <vector>

#include "deploy/lab/network.h"
#include "lib/base/result.h"

namespace meridian::lab {

// Runs the lab's child processes in their own PID namespace. The namespace's init process exits when the lab
// does, however that happens, and the kernel then kills all other processes in it, including grandchildren.
// Not thread-safe; create it before starting any other thread.
class ChildProcesses {
 public:
  [[nodiscard]] static Result<std::unique_ptr<ChildProcesses>> create();
  ~ChildProcesses();
  ChildProcesses(const ChildProcesses&) = delete;
  ChildProcesses& operator=(const ChildProcesses&) = delete;

  // Starts a program in a network, and appends its output to the file `log`. `words` is the command line,
  // starting with the program's path.
  [[nodiscard]] Result<pid_t> start(const LabNetwork& network, const std::vector<std::string>& words,
                                    const std::string& log);
  // Runs commands concurrently in a network, waits for all of them, and returns each one's standard output.
  // Standard error goes to the file `log`. Fails unless every exit status is 0.
  [[nodiscard]] Result<std::vector<std::string>> run_commands(
      const LabNetwork& network, const std::vector<std::vector<std::string>>& commands,
      const std::string& log);
  struct ExitedProcess {
    pid_t pid;
    std::string how;  // description such as "exited with status 1"
  };
  // Reaps and returns the processes that have exited since the last call.
  std::vector<ExitedProcess> reap_exited();
  // Sends SIGKILL to all these processes, then waits for them to exit.
  void kill(const std::vector<pid_t>& pids);

 private:
  ChildProcesses() = default;
  [[nodiscard]] Result<pid_t> spawn(const LabNetwork& network, const std::vector<std::string>& words,
                                    const std::string& log, int output_fd);

  pid_t init_pid_ = -1;              // init process of the PID namespace
  int lifeline_ = -1;                // write end of a pipe; the init process exits when it closes
  int own_pid_namespace_fd_ = -1;    // descriptor of the lab's own PID namespace
  int child_pid_namespace_fd_ = -1;  // descriptor of the children's PID namespace
};

// Returns the path of an installed program, such as "etcd", or "" if it is not found.
std::string find_program(const std::string& name);

}  // namespace meridian::lab

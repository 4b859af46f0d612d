#pragma once

#include <sys/types.h>

#include <memory>
#include <string>
#include <vector>

#include "deploy/lab/network.h"
#include "lib/base/result.h"

namespace meridian::lab {

// The programs that the lab runs. They have a PID namespace of their own. The namespace's first process ends
// when the lab does, however that happens, and the kernel then kills all others, also those that programs
// have started themselves. Used by one thread, and created before the process has others.
class ChildProcesses {
 public:
  [[nodiscard]] static Result<std::unique_ptr<ChildProcesses>> create();
  ~ChildProcesses();
  ChildProcesses(const ChildProcesses&) = delete;
  ChildProcesses& operator=(const ChildProcesses&) = delete;

  // Starts a program in a network, and appends its output to the file `log`. The first word is the program's
  // path.
  [[nodiscard]] Result<pid_t> start(const LabNetwork& network, const std::vector<std::string>& words,
                                    const std::string& log);
  // Runs commands in a network at the same time, and returns the standard output of each when all have ended.
  // The file `log` gets standard error. Fails unless every exit status is 0.
  [[nodiscard]] Result<std::vector<std::string>> run_commands(
      const LabNetwork& network, const std::vector<std::vector<std::string>>& commands,
      const std::string& log);
  struct ExitedProcess {
    pid_t pid;
    std::string how;  // "exited with status 1"
  };
  // The programs that have ended since the last call.
  std::vector<ExitedProcess> reap_exited();
  // Kills programs, all at the same moment, and waits for their end.
  void kill(const std::vector<pid_t>& pids);

 private:
  ChildProcesses() = default;
  [[nodiscard]] Result<pid_t> spawn(const LabNetwork& network, const std::vector<std::string>& words,
                                    const std::string& log, int output_fd);

  pid_t init_pid_ = -1;              // the first process of the namespace
  int lifeline_ = -1;                // closed when the lab ends, which the first process notices
  int own_pid_namespace_fd_ = -1;    // the PID namespace of the lab
  int child_pid_namespace_fd_ = -1;  // that of the programs
};

// The path of a program of the system, such as "etcd"; "" if it is not installed.
std::string find_program(const std::string& name);

}  // namespace meridian::lab

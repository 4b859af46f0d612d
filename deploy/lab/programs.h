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
class Programs {
 public:
  [[nodiscard]] static Result<std::unique_ptr<Programs>> create();
  ~Programs();
  Programs(const Programs&) = delete;
  Programs& operator=(const Programs&) = delete;

  // Starts a program in a network, and appends its output to the file `log`. The first word is the program's
  // path.
  [[nodiscard]] Result<pid_t> start(const Network& network, const std::vector<std::string>& words,
                                    const std::string& log);
  // Runs commands in a network at the same time, and returns the standard output of each when all have ended.
  // The file `log` gets standard error. Fails unless every exit status is 0.
  [[nodiscard]] Result<std::vector<std::string>> run_all(
      const Network& network, const std::vector<std::vector<std::string>>& commands, const std::string& log);
  struct End {
    pid_t pid;
    std::string how;  // "exited with status 1"
  };
  // The programs that have ended since the last call.
  std::vector<End> take_ended();
  // Kills programs, all at the same moment, and waits for their end.
  void kill(const std::vector<pid_t>& pids);

 private:
  Programs() = default;
  [[nodiscard]] Result<pid_t> spawn(const Network& network, const std::vector<std::string>& words,
                                    const std::string& log, int output_fd);

  pid_t first_ = -1;      // the first process of the namespace
  int lifeline_ = -1;     // closed when the lab ends, which the first process notices
  int own_space_ = -1;    // the PID namespace of the lab
  int their_space_ = -1;  // that of the programs
};

// The path of a program of the system, such as "etcd"; "" if it is not installed.
std::string find_program(const std::string& name);

}  // namespace meridian::lab

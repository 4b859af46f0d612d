#pragma once

#include <unistd.h>

#include <fstream>
#include <string>

namespace meridian::edge {

// A file with the pid of the running process, removed at a normal exit. A new process that finds one knows
// that the previous process crashed, and reports it. Nothing else depends on the file.
class RunningMark {
 public:
  // `takes_over`: the other one still runs, and this process is its successor (upgrade.h). The file stays the
  // other one's until this one serves, as it may never do so.
  RunningMark(std::string file, bool takes_over) : file_(std::move(file)) {
    follows_crash_ = !takes_over && pid_in_file() != 0;
    if (!takes_over) take();
  }
  ~RunningMark() {
    if (pid_in_file() == getpid()) ::unlink(file_.c_str());
  }
  RunningMark(const RunningMark&) = delete;
  RunningMark& operator=(const RunningMark&) = delete;

  // From here on this process is the one that runs.
  void take() { std::ofstream(file_) << getpid() << '\n'; }
  bool follows_crash() const { return follows_crash_; }

 private:
  pid_t pid_in_file() const {
    pid_t pid = 0;
    std::ifstream(file_) >> pid;
    return pid;
  }

  const std::string file_;
  bool follows_crash_ = false;
};

}  // namespace meridian::edge

#pragma once

#include <unistd.h>

#include <fstream>
#include <string>

namespace meridian::edge {

// A file with the pid of the running process, removed at a normal exit. A new process that finds one knows
// that the previous process crashed, and reports it. Nothing else depends on the file.
class PidFile {
 public:
  // `is_upgrade` is true if the previous process still runs. That process keeps the file until
  // write_own_pid(), because the upgrade may fail.
  PidFile(std::string file, bool is_upgrade) : file_(std::move(file)) {
    follows_crash_ = !is_upgrade && pid_in_file() != 0;
    if (!is_upgrade) write_own_pid();
  }
  ~PidFile() {
    if (pid_in_file() == getpid()) ::unlink(file_.c_str());
  }
  PidFile(const PidFile&) = delete;
  PidFile& operator=(const PidFile&) = delete;

  // Writes this process's PID to the file.
  void write_own_pid() { std::ofstream(file_) << getpid() << '\n'; }
  bool did_previous_process_crash() const { return follows_crash_; }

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

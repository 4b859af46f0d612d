#pragma once

#include <sys/types.h>

#include <csignal>
#include <semaphore>
#include <set>
#include <vector>

#include "control-plane/cli/drill/all/catalogue.h"
#include "lib/base/mutex.h"

namespace meridian::drill {

// Runs trials, several at once. Each gets a new lab and a child process with `meridian drill region`, so that
// no fault can affect another trial. Progress goes to standard error.
class TrialRunner {
 public:
  // Blocks SIGINT and SIGTERM, so no other thread may be running. The arguments outlive the object.
  TrialRunner(const Setup& setup, const Plan& plan, std::vector<Trial>& trials);

  // Blocks until all trials have a grade, or until SIGINT or SIGTERM.
  void run(std::size_t jobs);

 private:
  void run_pending(std::size_t jobs, bool may_retry);
  void work(bool may_retry, bool is_parallel);
  Trial* next_trial();
  void attempt(Trial& trial);
  [[nodiscard]] Result<std::string> drill_in(const std::string& lab, const Trial& trial);
  bool is_interrupted();
  void interrupt();

  const Setup& setup_;
  const Plan& plan_;
  sigset_t signals_{};
  // Limits the labs that start at once, because a start needs a whole core.
  std::counting_semaphore<> starts_;

  // Held to take or report a trial, and to start or signal a child process.
  Mutex mutex_;
  std::vector<Trial*> pending_ GUARDED_BY(mutex_);  // the next one is last
  std::vector<Trial*> retries_ GUARDED_BY(mutex_);  // for a second attempt, alone
  std::set<pid_t> drills_ GUARDED_BY(mutex_);       // running child processes
  std::size_t total_ GUARDED_BY(mutex_) = 0;
  std::size_t finished_ GUARDED_BY(mutex_) = 0;
  bool is_interrupted_ GUARDED_BY(mutex_) = false;
};

}  // namespace meridian::drill

#include "control-plane/drill/all/trial_runner.h"

#include <sys/wait.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>

#include "control-plane/drill/all/cpu_pressure.h"
#include "control-plane/drill/all/trial_summary.h"
#include "control-plane/drill/environment/child_process.h"
#include "control-plane/drill/environment/lab_process.h"
#include "control-plane/drill/report/progress.h"
#include "lib/base/processors.h"
#include "lib/base/thread.h"

namespace meridian::drill {

TrialRunner::TrialRunner(const LabDeployment& setup, const DrillOptions& plan,
                         std::vector<FailureTrial>& trials)
    : setup_(setup), plan_(plan), starts_(available_processors()) {
  for (auto trial = trials.rbegin(); trial != trials.rend(); ++trial) {
    if (trial->fault) pending_.push_back(&*trial);
  }
  total_ = pending_.size();
  sigemptyset(&signals_);
  for (const int signal : {SIGINT, SIGTERM}) sigaddset(&signals_, signal);
  pthread_sigmask(SIG_BLOCK, &signals_, nullptr);
}

void TrialRunner::run(std::size_t jobs) {
  {
    const MutexLock lock(mutex_);
    jobs = std::min(jobs, total_);
  }
  run_pending_trials(jobs, true);
  {
    const MutexLock lock(mutex_);
    if (is_interrupted_) return;
    pending_.swap(retries_);
  }
  // Run the retries one at a time, because parallel labs may have overloaded the machine and spoiled the
  // first attempt.
  run_pending_trials(1, false);
}

void TrialRunner::run_pending_trials(std::size_t count, bool may_retry) {
  std::atomic<std::size_t> working = count;
  std::vector<Thread> workers;
  workers.reserve(count);
  for (std::size_t i = 0; i < count; ++i) {
    workers.emplace_back("drill-trial", [this, &working, may_retry, count] {
      run_worker(may_retry, count > 1);
      --working;
    });
  }
  constexpr timespec kPoll = {0, 200'000'000};
  while (working > 0) {
    if (::sigtimedwait(&signals_, nullptr, &kPoll) > 0) interrupt();
  }
}

void TrialRunner::interrupt() {
  const MutexLock lock(mutex_);
  is_interrupted_ = true;
  pending_.clear();
  ProgressPrinter().print_message("Interrupted: stopping the labs.");
  for (const pid_t pid : drills_) ::kill(pid, SIGKILL);
}

bool TrialRunner::is_interrupted() {
  const MutexLock lock(mutex_);
  return is_interrupted_;
}

FailureTrial* TrialRunner::pop_next_trial() {
  const MutexLock lock(mutex_);
  if (pending_.empty()) return nullptr;
  FailureTrial* const trial = pending_.back();
  pending_.pop_back();
  return trial;
}

void TrialRunner::run_worker(bool may_retry, bool is_parallel) {
  while (FailureTrial* const trial = pop_next_trial()) {
    const FailureTrial untried = *trial;
    const CpuPressure pressure;
    run_trial(*trial);
    if (trial->grade == TrialGrade::kNotRun) return;
    const bool never_injected =
        trial->grade == TrialGrade::kInconclusive && trial->diagnosis.evidence.fault_us == 0;
    // A search does not repeat a finding, because it prints the command that does.
    const bool is_finding = plan_.draws_faults && trial->grade == TrialGrade::kFailed;
    const bool was_starved = (is_parallel || plan_.draws_faults) && !is_finding &&
                             trial->grade != TrialGrade::kPassed && pressure.is_overloaded();
    const MutexLock lock(mutex_);
    if (may_retry && (never_injected || was_starved)) {
      ProgressPrinter().print_message(format_progress_line(*trial) +
                                      (was_starved ? "; the machine was overloaded" : "") +
                                      "; trying again at the end");
      if (was_starved) *trial = untried;
      retries_.push_back(trial);
      continue;
    }
    ProgressPrinter().print_message("[" + std::to_string(++finished_) + "/" + std::to_string(total_) + "] " +
                                    format_progress_line(*trial));
  }
}

void TrialRunner::run_trial(FailureTrial& trial) {
  const auto give_up = [&](const Error& error) {
    if (is_interrupted()) return;
    trial.grade = TrialGrade::kInconclusive;
    trial.reasons = {error.context};
  };
  starts_.acquire();
  if (is_interrupted()) return starts_.release();
  const Result<std::unique_ptr<LabProcess>> lab = LabProcess::start(plan_.own_lab);
  starts_.release();
  if (!lab) return give_up(lab.error());
  const Result<std::string> report = run_drill_process((*lab)->folder(), trial);
  if (!report) return give_up(report.error());
  grade_trial(setup_, *report, !plan_.budget_file.empty(), trial);
}

Result<std::string> TrialRunner::run_drill_process(const std::string& lab, const FailureTrial& trial) {
  constexpr int kOverBudget = 6;
  const ChildOutputCapture output, errors;
  std::vector<std::string> words = trial_arguments(plan_, trial);
  words.insert(words.begin(), {"/proc/self/exe", "--output", "json"});
  words.insert(words.end(), {"--lab", lab});
  pid_t pid = -1;
  {
    const MutexLock lock(mutex_);
    if (is_interrupted_) return fail(ErrorCode::kClosed, ErrorSource::kOperator, "interrupted");
    const Result<pid_t> started = spawn_process(std::move(words), -1, output.fd(), errors.fd());
    if (!started) return Failure(started.error());
    pid = *started;
    drills_.insert(pid);
  }
  // Leave the child a zombie until it is removed from `drills_`, so that interrupt() cannot signal a reused
  // pid.
  siginfo_t info{};
  while (::waitid(P_PID, static_cast<id_t>(pid), &info, WEXITED | WNOWAIT) != 0 && errno == EINTR) continue;
  {
    const MutexLock lock(mutex_);
    drills_.erase(pid);
  }
  int status = 0;
  ::waitpid(pid, &status, 0);
  if (WIFEXITED(status) && (WEXITSTATUS(status) == 0 || WEXITSTATUS(status) == kOverBudget))
    return output.text();
  constexpr std::string_view kPrefix = "meridian: ";
  const std::string said = errors.text();
  const std::size_t at = said.rfind(kPrefix);
  return fail(
      ErrorCode::kIo, ErrorSource::kOperator,
      at == std::string::npos ? "the drill ended without a report" : said.substr(at + kPrefix.size()));
}

}  // namespace meridian::drill

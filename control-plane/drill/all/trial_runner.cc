#include "control-plane/drill/all/trial_runner.h"

#include <sys/wait.h>

#include <atomic>
#include <cerrno>
#include <csignal>

#include "control-plane/drill/all/trial_summary.h"
#include "control-plane/drill/environment/child_process.h"
#include "control-plane/drill/environment/cpu_pressure.h"
#include "control-plane/drill/environment/lab_process.h"
#include "control-plane/drill/report/progress.h"
#include "lib/base/processors.h"
#include "lib/base/thread.h"

namespace meridian::drill {

TrialRunner::TrialRunner(const LabDeployment& setup, const DrillOptions& plan,
                         std::vector<FailureTrial>& trials, std::size_t jobs)
    : setup_(setup), plan_(plan), jobs_(jobs), starts_(available_processors()), queue_(trials, jobs) {
  sigemptyset(&signals_);
  for (const int signal : {SIGINT, SIGTERM}) sigaddset(&signals_, signal);
  pthread_sigmask(SIG_BLOCK, &signals_, nullptr);
}

void TrialRunner::run(std::optional<std::chrono::milliseconds> time_limit) {
  const auto start = std::chrono::steady_clock::now();
  std::atomic<std::size_t> working = jobs_;
  std::vector<Thread> workers;
  workers.reserve(jobs_);
  for (std::size_t i = 0; i < jobs_; ++i) {
    workers.emplace_back("drill-trial", [this, &working] {
      run_worker();
      --working;
    });
  }
  constexpr timespec kPoll = {0, 200'000'000};
  while (working > 0) {
    if (::sigtimedwait(&signals_, nullptr, &kPoll) > 0) interrupt();
    const MutexLock lock(mutex_);
    if (time_limit && std::chrono::steady_clock::now() - start > *time_limit) queue_.drop_untried();
  }
}

void TrialRunner::interrupt() {
  const MutexLock lock(mutex_);
  is_interrupted_ = true;
  ProgressPrinter().print_message("Interrupted: stopping the labs.");
  for (const pid_t pid : drills_) ::kill(pid, SIGKILL);
}

bool TrialRunner::is_interrupted() {
  const MutexLock lock(mutex_);
  return is_interrupted_;
}

FailureTrial* TrialRunner::start_next_trial() {
  const MutexLock lock(mutex_);
  return is_interrupted_ ? nullptr : queue_.start_next();
}

// The limit never rises, so a worker that gets no trial is not needed again.
void TrialRunner::run_worker() {
  while (FailureTrial* const trial = start_next_trial()) {
    const CpuPressure pressure;
    run_trial(*trial);
    if (trial->grade == TrialGrade::kNotRun) return;
    trial->was_overloaded = pressure.is_overloaded();
    const std::string result = format_progress_line(*trial);
    const MutexLock lock(mutex_);
    ProgressPrinter().print_message(
        queue_.finish(*trial)
            ? "[" + std::to_string(queue_.finished()) + "/" + std::to_string(queue_.total()) + "] " + result
            : result + "; trying again, " + std::to_string(queue_.jobs()) + " at a time");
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
  // The exit status judges the budget, which grade_trial() does from the report.
  if (std::string report = output.text(); WIFEXITED(status) && !report.empty()) return report;
  constexpr std::string_view kPrefix = "meridian: ";
  const std::string said = errors.text();
  const std::size_t at = said.rfind(kPrefix);
  return fail(
      ErrorCode::kIo, ErrorSource::kOperator,
      at == std::string::npos ? "the drill ended without a report" : said.substr(at + kPrefix.size()));
}

}  // namespace meridian::drill

#include "edge/access/password_checker.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "edge/access/passwords.h"

namespace meridian::edge {

PasswordChecker::~PasswordChecker() {
  std::vector<std::thread> threads;
  {
    const MutexLock lock(mutex_);
    is_ending_ = true;
    threads.swap(threads_);
  }
  changed_.notify_all();
  for (std::thread& thread : threads) thread.join();
}

PasswordChecker::SubmitResult PasswordChecker::submit_check(CheckRequest request,
                                                            const config::AccessConfig& limits,
                                                            EventLoop& loop, Done done) {
  const MutexLock lock(mutex_);
  if (verified_.find(request.name, kCacheBytes) != nullptr) return SubmitResult::kAlreadyVerified;
  auto job = std::find_if(jobs_.begin(), jobs_.end(),
                          [&](const Job& each) { return each.request.name == request.name; });
  if (job == jobs_.end()) {
    const auto of_client = std::count_if(
        jobs_.begin(), jobs_.end(), [&](const Job& each) { return each.request.client == request.client; });
    if (jobs_.size() >= limits.hash_queue || of_client >= std::max(limits.hash_queue / 4, 1U))
      return SubmitResult::kFull;
    job = jobs_.insert(jobs_.end(), Job{std::move(request)});
    max_running_ = limits.hash_threads;
    if (threads_.size() < std::min<std::size_t>(max_running_, jobs_.size()))
      threads_.emplace_back([this] { run(); });
    changed_.notify_one();
  }
  if (job->waiters.size() >= kMaxWaiters) return SubmitResult::kFull;
  job->waiters.push_back({&loop, std::move(done)});
  return SubmitResult::kPending;
}

// Jobs start in FIFO order, so the running jobs are at the front of the list.
PasswordChecker::Job* PasswordChecker::await_job() {
  const MutexLock lock(mutex_);
  while (!is_ending_) {
    const auto job = std::find_if(jobs_.begin(), jobs_.end(), [](const Job& each) { return !each.is_begun; });
    if (job != jobs_.end() && std::distance(jobs_.begin(), job) < max_running_) {
      job->is_begun = true;
      return &*job;
    }
    changed_.wait(mutex_);
  }
  return nullptr;
}

void PasswordChecker::run() {
  while (Job* const job = await_job()) {
    const CheckRequest& request = job->request;
    const bool is_right = verify_password(request.hash, request.password) && request.is_user;
    std::vector<Waiter> waiters;
    {
      const MutexLock lock(mutex_);
      if (is_right) verified_.add(request.name, {}, kCacheBytes);
      waiters.swap(job->waiters);
      jobs_.remove_if([job](const Job& each) { return &each == job; });
    }
    for (Waiter& waiter : waiters)
      waiter.loop->post([done = std::move(waiter.done), is_right] { done(is_right); });
  }
}

}  // namespace meridian::edge

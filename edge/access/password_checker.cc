#include "edge/access/password_checker.h"

#include <algorithm>
#include <utility>

#include "edge/access/passwords.h"
#include "lib/base/fair_share.h"

namespace meridian::edge {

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
    const auto of_site = std::count_if(jobs_.begin(), jobs_.end(),
                                       [&](const Job& each) { return each.request.site == request.site; });
    if (jobs_.size() >= fair_limit(limits.hash_queue, static_cast<std::uint64_t>(of_site) + 1) ||
        of_client >= std::max(limits.hash_queue / 4, 1U))
      return SubmitResult::kFull;
    job = jobs_.insert(jobs_.end(), Job{std::move(request)});
    pool_.resize(std::min<std::size_t>(limits.hash_threads, jobs_.size()));
    pool_.submit({.run = [this, &added = *job] { run_job(added); }, .owner = job->request.site});
  }
  if (job->waiters.size() >= kMaxWaiters) return SubmitResult::kFull;
  job->waiters.push_back({&loop, std::move(done)});
  return SubmitResult::kPending;
}

void PasswordChecker::run_job(Job& job) {
  const CheckRequest& request = job.request;
  const bool is_right = verify_password(request.hash, request.password) && request.user_exists;
  std::vector<Waiter> waiters;
  {
    const MutexLock lock(mutex_);
    if (is_right) verified_.add(request.name, {}, kCacheBytes);
    waiters.swap(job.waiters);
    jobs_.remove_if([finished = &job](const Job& each) { return &each == finished; });
  }
  for (Waiter& waiter : waiters)
    waiter.loop->post([done = std::move(waiter.done), is_right] { done(is_right); });
}

}  // namespace meridian::edge

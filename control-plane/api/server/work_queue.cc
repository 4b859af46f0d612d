#include "control-plane/api/server/work_queue.h"

#include "control-plane/api/server/tenant_share.h"

namespace meridian::control {

bool WorkQueue::push(Job job) {
  std::erase_if(waiting_, [](const Job& waiting) { return !waiting.is_wanted(); });
  if (is_busy_ && !has_place_for(job.tenant, waiting_, max_waiting_, &Job::tenant)) {
    ++rejected_count_;
    return false;
  }
  waiting_.push_back(std::move(job));
  start_next_job();
  return true;
}

void WorkQueue::start_next_job() {
  while (!waiting_.empty() && !is_busy_) {
    Job next = std::move(waiting_.front());
    waiting_.pop_front();
    if (!next.is_wanted()) continue;
    // The tenant's further jobs move to the end, in their order.
    if (!next.tenant.empty())
      waiting_.sort(
          [&next](const Job& a, const Job& b) { return a.tenant != next.tenant && b.tenant == next.tenant; });
    is_busy_ = true;
    next.begin();
  }
}

void WorkQueue::finish_job() {
  is_busy_ = false;
  start_next_job();
}

}  // namespace meridian::control

#include "edge/access/key_wait_list.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {

KeyWaitList::Admission KeyWaitList::add(Waiter waiter, std::int64_t now_ms, std::uint64_t& ticket) {
  const MutexLock lock(mutex_);
  if (waiters_.size() >= kMaxWaiters) return Admission::kFull;
  if (waiters_.empty() && !declined_key_id_ && demand_listener_) demand_listener_();
  if (is_declined(waiter, now_ms)) {
    declined_key_id_ = std::move(waiter.key_id);
    return Admission::kDeclined;
  }
  ticket = next_ticket_++;
  waiters_.emplace(ticket, std::move(waiter));
  return Admission::kWaiting;
}

void KeyWaitList::remove(std::uint64_t ticket) {
  const MutexLock lock(mutex_);
  waiters_.erase(ticket);
}

void KeyWaitList::set_demand_listener(std::function<void()> listener) {
  const MutexLock lock(mutex_);
  demand_listener_ = std::move(listener);
}

bool KeyWaitList::is_fetch_wanted() const {
  const MutexLock lock(mutex_);
  return !waiters_.empty() || declined_key_id_.has_value();
}

std::string KeyWaitList::begin_fetch() {
  const MutexLock lock(mutex_);
  ++fetch_number_;
  first_late_ticket_ = next_ticket_;
  fetched_key_id_ = waiters_.empty() ? declined_key_id_.value_or("") : waiters_.begin()->second.key_id;
  if (declined_key_id_ == fetched_key_id_) declined_key_id_.reset();
  return fetched_key_id_;
}

void KeyWaitList::end_fetch(FetchOutcome outcome, std::int64_t now_ms) {
  const MutexLock lock(mutex_);
  for (auto each = waiters_.begin(); each != waiters_.end();) {
    Waiter& waiter = each->second;
    // After a failure no request waits for another attempt, which would probably take as long and fail too.
    const bool is_final = each->first < first_late_ticket_ || outcome == FetchOutcome::kFailed;
    if (waiter.key_id != fetched_key_id_ || (!is_final && outcome == FetchOutcome::kNoNewKeys)) {
      ++each;
      continue;
    }
    if (outcome != FetchOutcome::kNewKeys) count_futile_fetch(waiter, now_ms);
    waiter.loop->post([wake = std::move(waiter.wake), is_final] { wake(is_final); });
    each = waiters_.erase(each);
  }
  if (!waiters_.empty() && demand_listener_) demand_listener_();
}

bool KeyWaitList::is_declined(const Waiter& waiter, std::int64_t now_ms) const {
  const auto futile = futile_by_client_.find(waiter.client);
  if (futile == futile_by_client_.end() || now_ms >= futile_period_end_ms_) return false;
  const std::vector<std::uint64_t>& hashes = futile->second.key_id_hashes;
  return futile->second.count >= kMaxFutileFetches &&
         (hashes.size() >= kMaxFutileKeyIds || std::ranges::count(hashes, waiter.key_id_hash) > 0);
}

void KeyWaitList::count_futile_fetch(const Waiter& waiter, std::int64_t now_ms) {
  if (now_ms >= futile_period_end_ms_ || futile_by_client_.size() >= kMaxWaiters) {
    futile_by_client_.clear();
    futile_period_end_ms_ = now_ms + kFutilePeriodMs;
  }
  FutileFetches& futile = futile_by_client_[waiter.client];
  std::vector<std::uint64_t>& hashes = futile.key_id_hashes;
  if (hashes.size() < kMaxFutileKeyIds && std::ranges::count(hashes, waiter.key_id_hash) == 0)
    hashes.push_back(waiter.key_id_hash);
  if (std::exchange(futile.last_fetch, fetch_number_) != fetch_number_) ++futile.count;
}

}  // namespace meridian::edge

#include "edge/access/key_wait.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {

KeyWait::KeyWait(EventLoop& loop, std::function<void()> on_wake)
    : loop_(loop), on_wake_(std::move(on_wake)), budget_(loop, [this] {
        is_over_budget_ = true;
        wake(false);
      }) {
  budget_.arm(kBudgetMs);
}

KeyWait::Status KeyWait::wait_for(MissingKey key, std::uint64_t client) {
  if (std::ranges::count(fetched_, key.source.get()) > 0) return Status::kFutile;
  if (is_over_budget_) return Status::kOverBudget;
  KeyWaitList::Waiter waiter{&loop_, client, std::move(key.key_id), key.key_id_hash,
                             [this, token = cancellation_.token()](bool is_final) {
                               if (!token.is_cancelled()) wake(is_final);
                             }};
  const KeyWaitList::Admission admission =
      key.source->wait_list().add(std::move(waiter), loop_.now_ms(), ticket_);
  if (admission == KeyWaitList::Admission::kDeclined) return Status::kFutile;
  if (admission == KeyWaitList::Admission::kFull) return Status::kOverBudget;
  awaited_ = std::move(key.source);
  return Status::kWaiting;
}

void KeyWait::wake(bool is_final) {
  if (is_final) fetched_.push_back(awaited_.get());
  leave_wait_list();
  cancellation_.cancel_and_reset();
  // Call a copy, because the callback may destroy this object.
  std::function<void()>{on_wake_}();
}

void KeyWait::leave_wait_list() {
  if (awaited_) awaited_->wait_list().remove(ticket_);
  awaited_.reset();
}

}  // namespace meridian::edge

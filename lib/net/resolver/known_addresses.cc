#include "lib/net/resolver/known_addresses.h"

#include <algorithm>
#include <utility>

namespace meridian {

std::int64_t KnownAddresses::Answer::stale_since_ms(const EventLoop& loop) const {
  return loop.now_ms() - std::max<std::int64_t>(loop.wall_ms() - expiry_ms, 0);
}

std::optional<KnownAddresses::Answer> KnownAddresses::find(const std::string& name) const {
  const MutexLock lock(mutex_);
  const auto found = answers_.find(name);
  return found == answers_.end() ? std::nullopt : std::optional(found->second);
}

void KnownAddresses::store(const std::string& name, Answer answer) {
  constexpr std::int64_t kHourMs = 3'600'000;
  const MutexLock lock(mutex_);
  if (answers_.size() >= Resolver::kMaxCachedNames && !answers_.contains(name))
    answers_.erase(
        std::ranges::min_element(answers_, {}, [](const auto& each) { return each.second.expiry_ms; }));
  Answer& known = answers_[name];
  has_changed_ = has_changed_ || known.expiry_ms / kHourMs < answer.expiry_ms / kHourMs ||
                 !std::ranges::is_permutation(known.addresses, answer.addresses) ||
                 !std::ranges::is_permutation(known.services, answer.services);
  known = std::move(answer);
}

void KnownAddresses::forget(const std::string& name) {
  const MutexLock lock(mutex_);
  if (answers_.erase(name) > 0) has_changed_ = true;
}

std::optional<KnownAddresses::Answers> KnownAddresses::take_changes() {
  const MutexLock lock(mutex_);
  return std::exchange(has_changed_, false) ? std::optional(answers_) : std::nullopt;
}

}  // namespace meridian

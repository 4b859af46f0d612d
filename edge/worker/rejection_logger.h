#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>

#include "lib/base/pacer.h"

namespace meridian::edge {

// Tells operators that clients are turned away. Any thread.
class TurnedAway {
 public:
  using Say = std::function<void(const std::string&)>;
  explicit TurnedAway(Say say) : say_(std::move(say)) {}

  // `why`: what to do about it.
  void count(std::int64_t now_ms, const std::string& why) {
    count_.fetch_add(1, std::memory_order_relaxed);
    if (!pacer_.may_tell(now_ms)) return;
    say_("clients were turned away: " + std::to_string(count_.exchange(0)) + "; " + why);
  }

 private:
  const Say say_;
  std::atomic<std::uint64_t> count_{0};  // since it was last told
  Pacer pacer_;
};

}  // namespace meridian::edge

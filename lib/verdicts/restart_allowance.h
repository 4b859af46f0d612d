#pragma once

#include <cstdint>
#include <optional>

namespace meridian::verdicts {

// Tells the restarts of a region or an address from flapping. A restart is a brief outage after which the
// target stays up for much longer. The caller supplies monotonic time.
class RestartAllowance {
 public:
  static constexpr std::int64_t kMaxOutageMs = 12'000;
  static constexpr std::int64_t kMinUptimeMs = 15'000;
  // More restarts than this are a crash loop, until the target has been up for kResetMs.
  static constexpr int kMaxInARow = 3;
  static constexpr std::int64_t kResetMs = 120'000;

  void record_failure(std::int64_t now_ms) {
    in_a_row_ = now_ms - recovered_ms_ >= kResetMs ? 1 : in_a_row_ + 1;
    failed_ms_ = now_ms;
  }
  void record_recovery(std::int64_t now_ms) { recovered_ms_ = now_ms; }
  // Returns true if the last outage was a restart, so that a failure now is no relapse.
  bool was_restart(std::int64_t now_ms) const {
    const std::int64_t uptime_ms = now_ms - recovered_ms_;
    return failed_ms_ && recovered_ms_ >= *failed_ms_ && recovered_ms_ - *failed_ms_ <= kMaxOutageMs &&
           uptime_ms >= (in_a_row_ < kMaxInARow ? kMinUptimeMs : kResetMs);
  }

 private:
  std::optional<std::int64_t> failed_ms_;
  std::int64_t recovered_ms_ = 0;
  int in_a_row_ = 0;
};

}  // namespace meridian::verdicts

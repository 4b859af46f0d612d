#pragma once

#include <atomic>
#include <cstdint>

namespace meridian::upstream {

// Whether the path to one target loses many packets, as PacketLossProber finds, and when that is worth a
// probe. Targets may log probes, so an app that is always slow gets few. Thread-safe and lock-free.
class TargetPacketLoss {
 public:
  bool is_lossy() const { return is_lossy_.load(std::memory_order_relaxed); }
  // Returns true if the state has changed.
  bool set_lossy(bool is_lossy) { return is_lossy_.exchange(is_lossy) != is_lossy; }

  // Records a response of several packets that arrived quickly, and so proves the path.
  void record_quick_transfer() {
    if (slow_attempts_.load(std::memory_order_relaxed) != 0) slow_attempts_ = 0;
  }
  // Records a slow attempt. Returns true if the caller must probe, and then call release_probe_claim().
  bool record_slow_attempt(std::int64_t now_ms) {
    if (now_ms >= period_end_ms_) {
      period_end_ms_ = now_ms + kPeriodMs;
      slow_attempts_ = 0;
      threshold_ = kFirstThreshold;
    }
    if (++slow_attempts_ < threshold_ || is_probed_.exchange(true)) return false;
    threshold_ = 2 * threshold_;
    return true;
  }
  // A probe that was lost is a reason for the next ones to start early.
  void record_lost_probe() { threshold_ = kFirstThreshold; }
  void release_probe_claim() { is_probed_ = false; }

 private:
  static constexpr std::int64_t kPeriodMs = 600'000;
  static constexpr std::uint64_t kFirstThreshold = 4;

  std::atomic<bool> is_lossy_{false}, is_probed_{false};
  std::atomic<std::uint64_t> slow_attempts_{0}, threshold_{kFirstThreshold};
  std::atomic<std::int64_t> period_end_ms_{INT64_MIN};
};

}  // namespace meridian::upstream

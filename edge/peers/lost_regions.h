#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "edge/control/control_state.h"
#include "edge/peers/drained_regions.h"
#include "lib/base/clock.h"
#include "lib/base/mutex.h"
#include "lib/wire/verdict.h"

namespace meridian::edge {

// The fleet's verdict on a region, for callers that ask its edges. Any thread.
class RegionAvailability {
 public:
  // How long a region that is back takes to get all of its keys again: its caches are old or empty.
  static constexpr std::int64_t kRampUpMs = 60'000;
  // How long it fills its caches from the regions that stood in for it. Most of its clients return meanwhile.
  static constexpr std::int64_t kRefillMs = 600'000;
  // How long an edge that was away treats its region as returning, unless it gets the fleet's verdict sooner.
  static constexpr std::int64_t kUncertainMs = 30'000;

  bool is_unavailable() const { return is_unavailable_.load(std::memory_order_relaxed); }
  // The part of its keys for which others ask the region: a tenth when it has just come back, and more from
  // then on.
  double traffic_share(std::int64_t now_ms) const { return ramp_up_share(kRampUpMs, now_ms); }
  // The part of the keys for which the region itself asks the origin, and no other region.
  double direct_origin_share(std::int64_t now_ms) const {
    if (now_ms - doubted_ms_.load(std::memory_order_relaxed) < kUncertainMs) return 0;
    // Without a leader nobody takes the verdict back, and by then the caches are filled.
    if (is_unavailable()) return now_ms - lost_ms_.load(std::memory_order_relaxed) < kRefillMs ? 0 : 1;
    return ramp_up_share(kRefillMs, now_ms);
  }

  void mark_unavailable(std::int64_t now_ms) {
    if (!is_unavailable()) lost_ms_.store(now_ms, std::memory_order_relaxed);
    is_unavailable_.store(true, std::memory_order_relaxed);
  }
  void mark_recovered(std::int64_t since_ms) {
    returned_ms_.store(since_ms, std::memory_order_relaxed);
    is_unavailable_.store(false, std::memory_order_relaxed);
  }
  void mark_uncertain(std::int64_t now_ms) { doubted_ms_.store(now_ms, std::memory_order_relaxed); }
  // Ends a doubt that began before this time.
  void clear_uncertainty(std::int64_t heard_ms) {
    std::int64_t doubted_ms = doubted_ms_.load(std::memory_order_relaxed);
    if (doubted_ms < heard_ms)
      doubted_ms_.compare_exchange_strong(doubted_ms, kNever, std::memory_order_relaxed);
  }

 private:
  static constexpr std::int64_t kNever = INT64_MIN / 2;

  double ramp_up_share(std::int64_t span_ms, std::int64_t now_ms) const {
    if (is_unavailable()) return 0;
    const std::int64_t since_ms = now_ms - returned_ms_.load(std::memory_order_relaxed);
    if (since_ms >= span_ms) return 1;
    return 0.1 + 0.9 * static_cast<double>(since_ms > 0 ? since_ms : 0) / static_cast<double>(span_ms);
  }

  std::atomic<bool> is_unavailable_{false};
  std::atomic<std::int64_t> lost_ms_{kNever};
  std::atomic<std::int64_t> returned_ms_{kNever};
  std::atomic<std::int64_t> doubted_ms_{kNever};
};

// Follows the verdicts in the control plane's stream. Only a dead region is lost: one that is ill still
// answers, and taking its work away could make the next one ill too. An edge that is cut off uses the last
// verdicts. Written on the thread of the control state.
class RegionOutageTracker final : public ControlSubscriber {
 public:
  explicit RegionOutageTracker(const Clock& clock)
      : clock_(clock), drains_([this](const std::set<std::string>& regions) { set_drained(regions); }) {}

  // Any thread. The same object for as long as this lives.
  std::shared_ptr<const RegionAvailability> find(const std::string& region) EXCLUDES(mutex_) {
    return find_or_create(region);
  }

  // The same for drains: a region counts as lost while an operator drains it.
  std::shared_ptr<const RegionAvailability> find_drain(const std::string& region) EXCLUDES(mutex_);

  // This edge was away, and its region may have been dead meanwhile. Any thread.
  void mark_verdicts_uncertain() EXCLUDES(mutex_);
  // Notes that this edge had all of the fleet's verdicts at this time. Any thread.
  void confirm_verdicts(std::int64_t heard_ms) EXCLUDES(mutex_);

  void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) override;
  void on_delta(const wire::Event& delta) override;

 private:
  std::shared_ptr<RegionAvailability> find_or_create(const std::string& region) EXCLUDES(mutex_);
  // `since_ms`: since when the verdict holds, by the Unix epoch. `is_last`: there may have been others
  // before.
  void apply_verdict(const wire::Json& json, std::int64_t since_ms, bool is_last);
  void set_drained(const std::set<std::string>& regions) EXCLUDES(mutex_);

  const Clock& clock_;
  RegionDrainTracker drains_;
  std::map<std::string, std::int64_t> verdict_since_ms_;  // `since_ms` of the last verdict, by region
  // Guards the maps of sights. Held while one is looked up or added, and while all are told of a doubt.
  Mutex mutex_;
  std::map<std::string, std::shared_ptr<RegionAvailability>> regions_ GUARDED_BY(mutex_);
  std::map<std::string, std::shared_ptr<RegionAvailability>> drained_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge

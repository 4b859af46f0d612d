#pragma once

#include <array>
#include <cstddef>
#include <cstdint>

namespace meridian::edge {

// Counts a worker's recent connections that have sent no request yet. A connection leaves the count by itself
// after one to two periods. Times come from the monotonic clock.
class NewConnectionCounter {
 public:
  void add(std::int64_t opened_us) {
    Period& period = slot_of(opened_us);
    if (period.number != opened_us / kPeriodUs) period = {opened_us / kPeriodUs, 0};
    ++period.count;
  }
  void remove(std::int64_t opened_us) {
    if (Period& period = slot_of(opened_us); period.number == opened_us / kPeriodUs) --period.count;
  }
  std::size_t count(std::int64_t now_us) const {
    std::size_t total = 0;
    for (const Period& period : periods_) total += period.number + 1 >= now_us / kPeriodUs ? period.count : 0;
    return total;
  }

 private:
  static constexpr std::int64_t kPeriodUs = 500'000;
  struct Period {
    std::int64_t number = 0;
    std::size_t count = 0;
  };
  Period& slot_of(std::int64_t at_us) { return periods_[static_cast<std::size_t>(at_us / kPeriodUs) % 2]; }

  std::array<Period, 2> periods_;
};

}  // namespace meridian::edge

#pragma once

#include <cstdint>

namespace meridian {

// Time source interface, so that tests can stop, jump or speed up time.
class Clock {
 public:
  virtual ~Clock() = default;
  // Returns monotonic time, for deadlines and durations.
  virtual std::int64_t mono_ms() const = 0;
  virtual std::int64_t mono_ns() const = 0;
  // Returns milliseconds since the Unix epoch. This clock may jump.
  virtual std::int64_t wall_ms() const = 0;
};

// Returns the clock backed by the operating system.
const Clock& system_clock();

// A test clock that advances only when set explicitly.
class ManualClock final : public Clock {
 public:
  std::int64_t mono_ms() const override { return mono_ns_ / 1'000'000; }
  std::int64_t mono_ns() const override { return mono_ns_; }
  std::int64_t wall_ms() const override { return wall_ms_; }
  void advance_ms(std::int64_t ms) { mono_ns_ += ms * 1'000'000, wall_ms_ += ms; }
  void set_wall_ms(std::int64_t ms) { wall_ms_ = ms; }

 private:
  std::int64_t mono_ns_ = 1'000'000'000;
  std::int64_t wall_ms_ = 1'700'000'000'000;
};

}  // namespace meridian

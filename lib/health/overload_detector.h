#pragma once

#include <cstdint>
#include <deque>

namespace meridian::health {

// Tells an overloaded uplink from a faulty one: it has become slow at a request rate above the highest one
// that it has lately carried without delay. The same clients would overload the next region too.
class OverloadDetector {
 public:
  // Call once a second, with the running total of the clients' requests.
  void record(std::uint64_t requests, bool is_slow);
  bool is_overloaded() const { return seconds_left_ > 0; }

 private:
  double rate(int age_seconds, int seconds) const;

  std::deque<std::uint64_t> totals_;  // of the last seconds, the newest first
  double carried_rate_ = 0;           // in requests/s; it decays within about ten minutes
  int busy_seconds_ = 0;              // since the uplink was last slow or idle
  int seconds_left_ = 0;
};

}  // namespace meridian::health

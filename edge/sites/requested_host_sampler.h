#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/mutex.h"

namespace meridian::edge {

// Records which hosts the clients of one event loop request. It samples the first kSamplesPerSecond requests
// of each second, so it sees every host under light traffic, and the frequent ones under heavy traffic.
// Sampling does not allocate.
class RequestedHostSampler {
 public:
  static constexpr std::size_t kSamplesPerSecond = 32;

  // Call these two only on the event loop.
  bool is_sample_due(std::int64_t now_ms) const { return now_ms >= next_sample_ms_; }
  void record_sample(std::string_view host, std::int64_t now_ms) EXCLUDES(mutex_);

  // Appends the distinct hosts that were sampled since the last call, in lower case. Thread-safe.
  void take_hosts(std::vector<std::string>& to) EXCLUDES(mutex_);

 private:
  struct Host {
    std::array<char, 255> text;
    std::uint8_t size;
  };

  std::int64_t next_sample_ms_ = 0;
  std::int64_t second_began_ms_ = 0;
  std::size_t samples_in_second_ = 0;
  // Guards the sampled hosts. Held while one is added, or while they are copied.
  Mutex mutex_;
  std::array<Host, kSamplesPerSecond> hosts_ GUARDED_BY(mutex_) = {};
  std::size_t host_count_ GUARDED_BY(mutex_) = 0;
};

}  // namespace meridian::edge

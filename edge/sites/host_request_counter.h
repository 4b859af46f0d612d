#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

#include "lib/base/mutex.h"

namespace meridian::edge {

// Counts failed requests by host name, until the reader takes the counts. Clients choose the names, so their
// number is limited. Thread-safe.
class HostRequestCounter {
 public:
  using Counts = std::map<std::string, std::uint64_t, std::less<>>;
  static constexpr std::size_t kMaxHosts = 4096;

  // `authority` may have a port and upper-case letters. IP addresses and invalid names are ignored.
  void count(std::string_view authority) EXCLUDES(mutex_);
  Counts take_counts() EXCLUDES(mutex_);

 private:
  // Guards the counts. Held for one insertion, or to swap the map.
  Mutex mutex_;
  Counts counts_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge

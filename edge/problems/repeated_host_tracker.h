#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

namespace meridian::edge {

// Finds the host names that clients request repeatedly. Users repeat a name; bots that guess names do not.
class RepeatedHostTracker {
 public:
  // A host is repeated after kMinRequests within kWindowMs, and until it has had no request for kKeepMs.
  static constexpr std::uint64_t kMinRequests = 5;
  static constexpr std::int64_t kWindowMs = 60'000;
  static constexpr std::int64_t kKeepMs = 600'000;
  static constexpr std::size_t kMaxHosts = 8192;

  void add(const std::string& host, std::uint64_t requests, std::int64_t now_ms);
  void remove(const std::string& host) { hosts_.erase(host); }
  // Returns the repeated hosts, and forgets the hosts that are no longer requested. Call regularly.
  std::vector<std::string> collect_repeated(std::int64_t now_ms);

 private:
  struct Tally {
    std::uint64_t requests = 0;
    std::int64_t until_ms = 0;
  };
  std::map<std::string, Tally, std::less<>> hosts_;
};

}  // namespace meridian::edge

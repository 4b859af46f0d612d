#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/dns/zone.h"

namespace meridian::name_server {

// Finds the steered names that a configuration has removed, and that resolvers still ask for. Only a name
// server can notice them, because an edge sees no DNS queries. Main thread only.
class RemovedNames {
 public:
  static constexpr std::int64_t kRememberMs = 86'400'000;
  static constexpr std::size_t kMaxNames = 20'000;
  // A name is in use from this many queries, until it has had none for kQuietMs.
  static constexpr std::uint32_t kMinQueries = 3;
  static constexpr std::int64_t kQuietMs = 600'000;

  // The query counters, by name in wire format. Any thread may count.
  using Counters = std::map<std::string, std::shared_ptr<std::atomic<std::uint32_t>>, std::less<>>;
  // Stops at kMinQueries, so that a busy name causes no contention.
  static void count_query(const Counters& counters, std::string_view name) {
    const auto found = counters.find(name);
    if (found != counters.end() && found->second->load(std::memory_order_relaxed) < kMinQueries)
      found->second->fetch_add(1, std::memory_order_relaxed);
  }

  struct UsedNames {
    std::vector<std::string> lost, kept;  // in dotted form
  };

  // Replaces counters(), which the caller must then publish to the query threads. `kept` are the removed
  // names that `after` still answers; they are watched without a time limit.
  void record_change(const Zone& before, const Zone& after, std::span<const dns::DomainName> kept,
                     std::int64_t now_ms);
  // Returns nullptr if no name is removed.
  const std::shared_ptr<const Counters>& counters() const { return counters_; }
  // Call regularly.
  UsedNames collect_used(std::int64_t now_ms);

 private:
  struct Removal {
    dns::DomainName name;
    std::int64_t at_ms = 0, queried_ms = 0;
    std::uint64_t queries = 0;
    bool is_kept = false;
    std::shared_ptr<std::atomic<std::uint32_t>> counter = std::make_shared<std::atomic<std::uint32_t>>();
  };
  std::map<std::string, Removal> removals_;  // by name in wire format
  std::shared_ptr<const Counters> counters_;
};

}  // namespace meridian::name_server

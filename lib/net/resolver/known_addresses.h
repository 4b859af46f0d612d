#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/mutex.h"
#include "lib/net/loop/event_loop.h"
#include "lib/net/resolver/service_records.h"
#include "lib/net/socket/connect.h"

namespace meridian {

// The last good DNS answer for each name, from any of several resolvers. Each of them uses it as a stale
// answer, so a name stays reachable during a DNS outage also for a resolver that has never looked it up.
// Thread-safe.
class KnownAddresses {
 public:
  struct Answer {
    std::vector<SocketAddress> addresses;
    std::string found_as;                      // the fully qualified name
    std::int64_t expiry_ms = 0;                // the Unix time at which the TTL ends
    std::vector<ServiceRecord> services = {};  // in place of `addresses` for an SRV name

    // Returns the end of the TTL on the loop's clock, or the present if it is still to come.
    std::int64_t stale_since_ms(const EventLoop& loop) const;
  };
  using Answers = std::map<std::string, Answer>;

  std::optional<Answer> find(const std::string& name) const EXCLUDES(mutex_);
  // Beyond Resolver::kMaxCachedNames, a new name replaces the one that expires first.
  void store(const std::string& name, Answer answer) EXCLUDES(mutex_);
  void forget(const std::string& name) EXCLUDES(mutex_);
  // Returns all answers if an address has changed since the last call, or an expiry has reached a new hour.
  std::optional<Answers> take_changes() EXCLUDES(mutex_);

 private:
  // Guards the members below. Held for one lookup, or for one copy of the answers.
  mutable Mutex mutex_;
  Answers answers_ GUARDED_BY(mutex_);
  bool has_changed_ GUARDED_BY(mutex_) = false;
};

}  // namespace meridian

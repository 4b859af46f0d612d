#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "lib/base/mutex.h"
#include "lib/net/connect.h"

namespace meridian {

// Remembers which addresses of a server recently failed to accept a connection, so that later connections try
// them last. Thread-safe.
class UnresponsiveAddresses {
 public:
  static constexpr std::int64_t kKeepMs = 10'000;
  static constexpr std::size_t kMaxEntries = 64;

  void add(const SocketAddress& address, std::int64_t now_ms);
  void remove(const SocketAddress& address);
  // Moves recently failed addresses to the end, keeping the order otherwise.
  void move_unresponsive_last(std::vector<SocketAddress>& addresses, std::int64_t now_ms) const;

 private:
  struct Entry {
    SocketAddress address;
    std::int64_t until_ms;
  };
  // Guards the list of failed addresses. Held briefly to read or change it.
  mutable Mutex mutex_;
  std::vector<Entry> entries_ GUARDED_BY(mutex_);
};

// connect_any() connects to the first of a server's addresses that accepts. The next address is tried in
// parallel after kAttemptDelayMs (RFC 8305 section 5), so an unresponsive address does not delay the others.
// `options.timeout_ms` covers all attempts. On failure it reports the last address's error, unless that
// address could not be tried at all.
inline constexpr std::int64_t kAttemptDelayMs = 250;
inline constexpr std::size_t kMaxParallelAttempts = 4;
// `addresses` must not be empty. `unanswered` must outlive the operation.
[[nodiscard]] std::unique_ptr<Operation> connect_to_any_address(EventLoop& loop,
                                                                std::vector<SocketAddress> addresses,
                                                                const ConnectOptions& options,
                                                                UnresponsiveAddresses& unanswered,
                                                                ConnectCallback done);

}  // namespace meridian

#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "lib/base/mutex.h"
#include "lib/net/connect.h"

namespace meridian {

// The addresses of a server that have not accepted a connection lately, so that only some connections try
// them first. Any thread.
class UnresponsiveAddresses {
 public:
  static constexpr std::int64_t kKeepMs = 10'000;
  static constexpr std::size_t kMaxEntries = 64;

  void add(const SocketAddress& address, std::int64_t now_ms);
  void remove(const SocketAddress& address);
  // Keeps the order otherwise.
  void move_unresponsive_last(std::vector<SocketAddress>& addresses, std::int64_t now_ms) const;

 private:
  struct Entry {
    SocketAddress address;
    std::int64_t until_ms;
  };
  // Guards the notes. Held while a short list is read or changed.
  mutable Mutex mutex_;
  std::vector<Entry> entries_ GUARDED_BY(mutex_);
};

// Connects to the first of a server's addresses that accepts. An address that does not answer does not hold
// up the others, because the next address is tried in parallel after kNextAfterMs (RFC 8305 section 5).
// options.timeout_ms is for all of them together. Fails with the error of the last address, unless that one
// could not even be tried.
inline constexpr std::int64_t kAttemptDelayMs = 250;
inline constexpr std::size_t kMaxParallelAttempts = 4;
// `addresses` is not empty. `unanswered` outlives the operation.
[[nodiscard]] std::unique_ptr<Operation> connect_any(EventLoop& loop, std::vector<SocketAddress> addresses,
                                                     const ConnectOptions& options,
                                                     UnresponsiveAddresses& unanswered, ConnectCallback done);

}  // namespace meridian

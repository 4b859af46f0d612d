#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/mutex.h"
#include "lib/net/socket/connect.h"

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

// Delay before connect_to_any_address() tries the next address in parallel (RFC 8305 section 5), so that an
// unresponsive address does not hold up the others.
inline constexpr std::int64_t kAttemptDelayMs = 250;
inline constexpr std::size_t kMaxParallelAttempts = 4;
// Connects to whichever of a server's addresses accepts first. `options.timeout_ms` covers all attempts. On
// failure, reports the most informative error. `addresses` must not be empty, and `unanswered` must outlive
// the operation.
[[nodiscard]] std::unique_ptr<AsyncOperation> connect_to_any_address(EventLoop& loop,
                                                                     std::vector<SocketAddress> addresses,
                                                                     const ConnectOptions& options,
                                                                     UnresponsiveAddresses& unanswered,
                                                                     ConnectCallback done);

struct NamedServer {
  std::string host;  // a host name, an SRV name or an IP address
  std::uint16_t port = 0;
  // Optional. Removes forbidden addresses from each answer, and fails if none remains.
  std::function<Result<void>(std::vector<SocketAddress>&)> filter = nullptr;
};
// Resolves a server, and connects like connect_to_any_address(); the timeout includes the lookup. If an
// address fails or stays silent for kAttemptDelayMs, the name is looked up again whatever its TTL, and new
// addresses join the attempts. A MovedHostDetector watches the connection. `done` is never called
// synchronously.
[[nodiscard]] std::unique_ptr<AsyncOperation> connect_to_host(EventLoop& loop, Resolver& resolver,
                                                              NamedServer server,
                                                              const ConnectOptions& options,
                                                              UnresponsiveAddresses& unanswered,
                                                              ConnectCallback done);

}  // namespace meridian

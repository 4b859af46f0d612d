#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/net/event_loop.h"
#include "lib/net/stream.h"
#include "lib/net/tls.h"

namespace meridian {

// A running attempt; destroying it cancels it, and the callback is not called.
class Operation {
 public:
  virtual ~Operation() = default;
};

struct ConnectOptions {
  std::int64_t timeout_ms = 3000;         // TCP and TLS handshake together
  std::shared_ptr<TlsClientContext> tls;  // nullptr: plain TCP
  std::string server_name;                // SNI and the name to verify
  // The address to connect from, for a machine that has several and is identified by this one. The port is
  // ignored. If the machine does not have the address (any more), the kernel chooses.
  SocketAddress source = {};
};

using ConnectCallback = std::function<void(Result<std::unique_ptr<Stream>>)>;

// Opens outgoing streams. Connects, completes the TLS handshake, and calls back once, on the loop and never
// inside connect() itself. The only state is that of the operations on each loop: any thread.
class Network {
 public:
  virtual ~Network() = default;
  [[nodiscard]] virtual std::unique_ptr<Operation> connect(EventLoop& loop, const SocketAddress& address,
                                                           const ConnectOptions& options,
                                                           ConnectCallback done) = 0;
};
// TCP connections of the kernel.
Network& system_network();

// Connects through the network of the loop.
[[nodiscard]] std::unique_ptr<Operation> connect(EventLoop& loop, const SocketAddress& address,
                                                 const ConnectOptions& options, ConnectCallback done);

// Resolves host names without blocking, on one loop: by the hosts file, then by the name servers and search
// domains of resolv.conf, both read again when they change; "localhost" needs neither. Answers are cached for
// their TTL within [min, max], failures for one second. Concurrent questions for one name share a query. IPv4
// addresses come first. An IP literal is returned unchanged. With port 0, a name such as
// "_http._tcp.example.test" stands for the servers of its SRV records (RFC 2782): their addresses come with
// their own ports, in the order in which a client should try them.
//
// The last good answer is kept beyond its TTL, so that origins can be reached while DNS is down (RFC 8767).
// If a new query gets no answer, or none within kStaleAfterMs, the old addresses are returned, for
// kMostStaleMs at most. After an answer that the name no longer exists, or has no address, they are returned
// for kMostGoneMs: many such answers are withdrawn a moment later.
class Resolver {
 public:
  // The outcome of a DNS query.
  struct LookupOutcome {
    enum class Status : std::uint8_t {
      kFound,
      kNoSuchName,  // a server says that there is no such name, or no address of it
      kRefused,     // no server answers questions about the name
      kTimedOut,    // no answer in time
    };
    std::string_view name;
    Status end = Status::kFound;
    std::string_view why;  // empty for kFound
    // Time since the TTL of the stale addresses in use ended; empty: there are none.
    std::optional<std::int64_t> out_of_date_ms;
    std::int64_t now_ms = 0;
  };
  struct Options {
    std::int64_t min_ttl_ms = 1000;
    std::int64_t max_ttl_ms = 300'000;
    std::int64_t timeout_ms = 3000;
    std::string nameserver;  // "ip:port"; empty: those of resolv.conf
    std::string resolv_conf = "/etc/resolv.conf";
    std::string hosts_file = "/etc/hosts";
    std::function<void(const LookupOutcome&)> on_lookup;  // on the resolver's loop; may be empty
  };
  static constexpr std::int64_t kStaleAfterMs = 500;
  static constexpr std::int64_t kMaxStaleMs = 3 * 86'400'000;
  static constexpr std::int64_t kMaxStaleAfterNegativeMs = 30'000;
  static constexpr std::int64_t kFailureTtlMs = 1000;
  // Number of names that are cached.
  static constexpr std::size_t kMaxCachedNames = 16'384;

  using Done = std::function<void(Result<std::vector<SocketAddress>>)>;
  static std::unique_ptr<Resolver> create(EventLoop& loop, const Options& options);
  virtual ~Resolver() = default;
  // `done` may be called inside resolve() when the answer is known; then the operation is nullptr.
  [[nodiscard]] virtual std::unique_ptr<Operation> resolve(const std::string& host, std::uint16_t port,
                                                           Done done) = 0;
};

}  // namespace meridian

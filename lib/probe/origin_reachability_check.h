#pragma once

#include <cstdint>
#include <list>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/backoff.h"
#include "lib/health/path_history.h"
#include "lib/net/loop/event_loop.h"
#include "lib/net/socket/connect_any.h"
#include "lib/net/socket/full_packet_probe.h"

namespace meridian::probe {

// Tests an observer's network with TCP connections to origins, on which it sends no request. Only an origin
// that has accepted one is a reference, because a firewall may admit only edges. Runs on one loop.
class OriginReachabilityCheck {
 public:
  // Shorter than the kernel's wait for a lost SYN, so that every lost packet shows.
  static constexpr std::int64_t kTimeoutMs = 950;
  static constexpr std::size_t kMaxReferences = 3;

  struct Server {
    std::string host;        // host name or IP address; empty if the URL is invalid
    std::uint16_t port = 0;  // 0 means the ports come from the host's SRV records
    bool operator==(const Server&) const = default;
  };
  static Server parse_origin_url(std::string_view url);

  struct Origin {
    health::PathHistory path;
    SocketAddress address, source;  // the two ends of the last connection
    int slow_in_a_row = 0;
  };

  explicit OriginReachabilityCheck(EventLoop& loop) : loop_(loop) {}
  OriginReachabilityCheck(const OriginReachabilityCheck&) = delete;
  OriginReachabilityCheck& operator=(const OriginReachabilityCheck&) = delete;

  // Sets the origin URLs, such as "http://app.example:3000". Connections that keep taking `slow_ms` longer
  // than the fastest count as lost.
  void configure(const std::vector<std::string>& urls, std::shared_ptr<Resolver> resolver,
                 std::int64_t slow_ms);
  // Tries the origins that have never answered, with backoff, until there are enough references.
  void discover_if_due();
  // Connects once to each reference. With `sends_padding`, or after a loss, the origin must also acknowledge
  // a full packet.
  void check(bool sends_padding = false);
  void clear_attempts();
  bool has_origins() const { return !urls_.empty(); }
  // The result is valid until the next call of configure().
  std::vector<const Origin*> references() const;

 private:
  struct Attempt {
    std::shared_ptr<Resolver> resolver;
    std::unique_ptr<AsyncOperation> resolving = {};
    std::unique_ptr<AsyncOperation> connecting = {};
    std::unique_ptr<FullPacketProbe> padding = {};
    bool is_done = false;
  };
  void try_connect(const std::string& url, bool sends_padding);
  // `stream` is nullptr after a failure.
  void record_result(const std::string& url, const Stream* stream, std::int64_t latency_ms);

  EventLoop& loop_;
  std::shared_ptr<Resolver> resolver_;
  std::int64_t slow_ms_ = 0;
  std::vector<std::string> urls_;
  std::map<std::string, Origin> references_;  // by URL
  Backoff discovery_pauses_{2000, 60'000};
  std::int64_t next_discovery_ms_ = 0;
  // Declared before `attempts_`, because destroying an attempt updates this list.
  UnresponsiveAddresses unanswered_;
  std::list<Attempt> attempts_;
};

}  // namespace meridian::probe

#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/net/address_rules.h"
#include "lib/net/connect_any.h"
#include "lib/net/event_loop.h"

namespace meridian::probe {

// Whether this node reaches any origin, for a node that has no other way to find out whether it is cut off.
// The check opens connections, and only while the answer is needed. On one loop.
class OriginReachabilityCheck {
 public:
  // How long an answer counts.
  static constexpr std::int64_t kResultTtlMs = 2000;
  static constexpr std::int64_t kTimeoutMs = 1000;
  // Origins that are asked at once. The others take their turns.
  static constexpr std::size_t kMaxAtOnce = 3;

  struct Server {
    std::string host;        // empty: the url is none
    std::uint16_t port = 0;  // 0: those of the host's SRV records
    bool operator==(const Server&) const = default;
  };
  static Server parse_origin_url(std::string_view url);

  OriginReachabilityCheck(EventLoop& loop, std::function<void()> found);
  OriginReachabilityCheck(const OriginReachabilityCheck&) = delete;
  OriginReachabilityCheck& operator=(const OriginReachabilityCheck&) = delete;

  // "http://app.example:3000", and which addresses they may have.
  void set_origins(std::vector<std::string> origins, std::shared_ptr<const OutboundAddressRules> reach);
  // Asks, unless it does so already or knows the answer.
  void check_if_due();
  bool is_any_reachable() const;

 private:
  struct Attempt {
    std::unique_ptr<Operation> resolving;
    std::unique_ptr<Operation> connecting;
  };
  void try_connect(const std::string& origin);

  EventLoop& loop_;
  const std::function<void()> found_;
  std::unique_ptr<Resolver> resolver_;
  std::shared_ptr<Resolver> allowed_;
  std::vector<std::string> origins_;
  std::size_t next_ = 0;
  UnresponsiveAddresses unanswered_;  // attempts that are given up write to it
  std::vector<std::shared_ptr<Attempt>> attempts_;
  std::int64_t last_check_ms_ = -kTimeoutMs;
  std::int64_t reached_ms_ = -kResultTtlMs;
};

}  // namespace meridian::probe

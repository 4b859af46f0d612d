#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/health/mind.h"
#include "lib/http/client.h"
#include "lib/net/connect.h"
#include "lib/net/event_loop.h"

namespace meridian::probe {

// Observes one region, as its clients would: a new connection to an edge of the region, TLS where the address
// says so, and a request that needs no site. The edges take turns. After a failure several are asked at once,
// and the best answer counts: a region is dead only when none of its edges answers. On one loop.
class RegionWatch {
 public:
  // Edges that are asked at once while in doubt.
  static constexpr std::size_t kMostAtOnce = 3;

  struct Parts {
    EventLoop& loop;
    std::string agent;  // the User-Agent of each request, for the logs of proxies in front of the region
    std::shared_ptr<TlsClientContext> tls;
    std::function<void()> probed;                             // after each probe
    std::function<void(const std::string& why)> not_allowed;  // no address may be used
  };
  struct Counts {
    std::uint64_t answered = 0;
    std::uint64_t failed = 0;
    std::uint64_t silent = 0;
  };
  explicit RegionWatch(Parts parts);
  RegionWatch(const RegionWatch&) = delete;
  RegionWatch& operator=(const RegionWatch&) = delete;

  // The watch keeps its view of the region, except the usual response time if the addresses change.
  void use(const health::Rules& rules, std::shared_ptr<Resolver> resolver,
           std::vector<std::string> addresses);
  // Probes soon, in addition to the regular probes, because another request to the region has failed.
  void hurry();

  const health::Mind& mind() const { return mind_; }
  const Counts& counts() const { return counts_; }

 private:
  // In the order of use: the operation goes before its client.
  struct Attempt {
    std::shared_ptr<Resolver> resolver;
    std::unique_ptr<http::Client> client;
    std::unique_ptr<Operation> operation;
  };
  void begin();
  void ask(const std::string& address);
  void on_status(int status);
  void on_failure(const Error& error);
  void end_one();
  void finish();
  void wait();

  const Parts parts_;
  health::Rules rules_;
  health::Mind mind_{rules_};
  std::shared_ptr<Resolver> resolver_;
  std::vector<std::string> addresses_;
  std::size_t next_ = 0;  // of the addresses
  std::vector<Attempt> attempts_;
  std::size_t running_ = 0;  // attempts without an outcome; 0: no probe runs
  bool was_allowed_ = false;
  health::Probe best_;
  std::int64_t began_ms_ = 0;
  Counts counts_;
  Soon drop_;  // attempts, outside of their callbacks
  Timer timer_;
};

}  // namespace meridian::probe

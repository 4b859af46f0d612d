#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "control-plane/cli/drill/record.h"
#include "control-plane/cli/drill/site_names.h"
#include "control-plane/cli/drill/world.h"
#include "lib/http/client.h"

namespace meridian::drill {

// The settings that all clients of a drill share. Outlives them.
struct Load {
  const World* world = nullptr;
  std::size_t region = 0;     // that the fault is in
  http::ClientServer server;  // the site, as DNS knows it
  // The targets that the clients of each place request in turn.
  std::vector<std::vector<std::string>> targets;
  std::int64_t began_ns = 0;     // by the monotonic clock
  std::int64_t interval_us = 0;  // between two requests of a client
  std::int64_t timeout_ms = 0;
};

// One simulated client. Each request begins when it was planned, however long earlier ones take. On its
// loop's thread; the DNS channel outlives it.
class Caller {
 public:
  using Done = std::function<void(const Sample&)>;
  Caller(EventLoop& loop, DnsChannel& dns, const Load& load, std::uint32_t number, const Client& client,
         Done done);
  ~Caller();
  Caller(const Caller&) = delete;
  Caller& operator=(const Caller&) = delete;

  // Begins request `number`, counted from 0.
  void call(std::uint64_t number, std::int64_t planned_us);
  bool is_idle() const;

 private:
  class Connection;
  std::int64_t now_us() const;

  EventLoop& loop_;
  DnsChannel& dns_;
  const Load& load_;
  const std::uint32_t number_;
  const Kind kind_;
  const std::vector<std::string>& targets_;
  const Done done_;
  SiteNames first_answer_;  // of a client that keeps it
  // A client that keeps its connections has a fixed set, so many that each has a second for an answer. Other
  // clients have one for each request that runs.
  std::list<Connection> connections_;
  Soon clean_;
};

}  // namespace meridian::drill

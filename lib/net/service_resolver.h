#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "lib/net/connect.h"
#include "lib/net/dns_client.h"
#include "lib/net/event_loop.h"
#include "lib/net/service_records.h"

namespace meridian {

// Resolves the names of services by SRV records, and their servers by `hosts`. Records are kept as the
// Resolver keeps addresses: for their TTL, and longer while no name server gives better ones. On one loop.
class SrvResolver {
 public:
  // Servers of one service that are looked up; further ones are left out.
  static constexpr std::size_t kMaxServers = 32;
  // When the first server has an address, how much longer to wait for those of the others.
  static constexpr std::int64_t kOtherTargetsWaitMs = 50;

  // All outlive it.
  SrvResolver(EventLoop& loop, DnsClient& dns, Resolver& hosts, const Resolver::Options& options);
  ~SrvResolver();
  SrvResolver(const SrvResolver&) = delete;
  SrvResolver& operator=(const SrvResolver&) = delete;

  // The addresses with their ports, in an order that priority, weight and chance make anew each time. `done`
  // as in Resolver::resolve(), but never called inside.
  [[nodiscard]] std::unique_ptr<Operation> resolve(const std::string& name, Resolver::Done done);

 private:
  struct Service;
  class Lookup;

  Service& find_or_add_service(const std::string& name);
  bool has_usable_records(const Service& service) const;
  void send_query(Service& service);
  bool should_try_next_name(const Service& service, const DnsAnswer& answer) const;
  void on_answer(const std::string& name, std::uint64_t round, DnsAnswer answer);
  void store_answer(Service& service, DnsAnswer answer);
  void report_lookup(const Service& service, const DnsAnswer& answer) const;
  static void notify_waiters(Service& service);

  EventLoop& loop_;
  DnsClient& dns_;
  Resolver& hosts_;
  const Resolver::Options& options_;
  std::unordered_map<std::string, std::unique_ptr<Service>> services_;
};

}  // namespace meridian

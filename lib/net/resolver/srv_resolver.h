#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "lib/net/loop/event_loop.h"
#include "lib/net/resolver/dns_client.h"
#include "lib/net/resolver/service_records.h"
#include "lib/net/socket/connect.h"

namespace meridian {

// Resolves SRV names, then resolves their target hosts with `hosts`. Caches records as Resolver caches
// addresses: for their TTL, and longer while lookups fail. Runs on one loop.
class SrvResolver {
 public:
  // Maximum number of SRV targets resolved per service; the rest are ignored.
  static constexpr std::size_t kMaxServers = 32;
  // How long to wait for the remaining targets once the first has resolved.
  static constexpr std::int64_t kOtherTargetsWaitMs = 50;

  // All arguments must outlive the resolver.
  SrvResolver(EventLoop& loop, DnsClient& dns, Resolver& hosts, const Resolver::Options& options);
  ~SrvResolver();
  SrvResolver(const SrvResolver&) = delete;
  SrvResolver& operator=(const SrvResolver&) = delete;

  // Resolves `name` to addresses with ports, ordered anew on each call by priority and weighted random
  // choice. `done` is as in Resolver::resolve(), but is never called synchronously. `is_requery` selects
  // Resolver::resolve_again().
  [[nodiscard]] std::unique_ptr<AsyncOperation> resolve(const std::string& name, bool is_requery,
                                                        Resolver::Done done);

 private:
  struct CachedService;
  class Lookup;

  CachedService& find_or_add_service(const std::string& name);
  bool has_usable_records(const CachedService& service) const;
  void adopt_newer_records(CachedService& service) const;
  void send_query(CachedService& service);
  bool should_try_next_name(const CachedService& service, const DnsAnswer& answer) const;
  void on_answer(const std::string& name, std::uint64_t round, DnsAnswer answer);
  void store_answer(CachedService& service, DnsAnswer answer);
  void notify_lookup_callback(const CachedService& service, const DnsAnswer& answer) const;
  static void notify_waiters(CachedService& service);

  EventLoop& loop_;
  DnsClient& dns_;
  Resolver& hosts_;
  const Resolver::Options& options_;
  std::unordered_map<std::string, std::unique_ptr<CachedService>> services_;
};

}  // namespace meridian

#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "control-plane/cli/drill/drill_topology.h"
#include "control-plane/cli/drill/record.h"
#include "lib/net/address.h"

namespace meridian::drill {

// The DNS answers for one name at one location over time, used to simulate resolver caches.
//
// When an answer changes, the caches of many resolvers expire evenly over the next TTL. A real resolver has a
// random phase. Here each client has a fixed Client::cache_phase and keeps a replaced answer for that
// fraction of its TTL, so that results do not depend on when the fault began. Does no I/O.
class DnsAnswerHistory {
 public:
  using Addresses = std::vector<SocketAddress>;

  // Answers that were replaced before `warm_us` are not cached: the fleet may still have been starting.
  explicit DnsAnswerHistory(std::int64_t warm_us) : warm_us_(warm_us) {}

  // Records an answer; times must not decrease. Empty `addresses` mean a failed lookup, which resolvers do
  // not cache.
  void add(std::int64_t at_us, Addresses addresses, std::int64_t ttl_ms);
  bool empty() const { return entries_.empty(); }

  // Returns the addresses that the client has at `now_us`, valid until the next add(). `cursor` belongs to
  // the client and starts at 0. The history must not be empty.
  const Addresses& cached_addresses(const SimulatedClient& client, std::int64_t now_us,
                                    std::size_t& cursor) const;

 private:
  struct Entry {
    std::int64_t since_us;
    Addresses addresses;  // sorted
    std::int64_t ttl_ms;
  };
  bool has_expired(std::size_t entry, const SimulatedClient& client, std::int64_t now_us) const;

  const std::int64_t warm_us_;
  std::vector<Entry> entries_;
};

// The addresses that one connection tries, in order.
struct ConnectTargets {
  std::vector<SocketAddress> addresses;
  // Region of the DNS answer; the drilled region if any address belongs to it.
  std::uint16_t region = kNoRegion;
  bool is_single_region = true;
};
// Returns the round-robin address selected by `turn`, followed by other regions' addresses
// (`serve_from.next`). There is no fallback within a region, so that a dead edge fails its share of the
// connections. `port` is the default for addresses without a port in `world`.
ConnectTargets select_connect_targets(const DnsAnswerHistory::Addresses& answer, std::uint64_t turn,
                                      const DrillTopology& world, std::size_t drilled_region,
                                      std::uint16_t port);

}  // namespace meridian::drill

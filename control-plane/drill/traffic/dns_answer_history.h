#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "control-plane/drill/analysis/record.h"
#include "control-plane/drill/environment/drill_topology.h"
#include "lib/net/address.h"

namespace meridian::drill {

// Records the DNS answers for one name at one location over time, to simulate resolver caches. Does no I/O.
//
// When an answer changes, real resolver caches expire at random moments within the next TTL. Here each client
// keeps the old answer for a fixed fraction of the TTL (SimulatedClient::cache_phase), so that results do not
// depend on when the fault began.
class DnsAnswerHistory {
 public:
  using Addresses = std::vector<SocketAddress>;

  // `warm_us` is the end of the drill's warm-up. During the warm-up the fleet may still be starting, so
  // simulated clients see each new DNS answer at once instead of caching the old one.
  explicit DnsAnswerHistory(std::int64_t warm_us) : warm_us_(warm_us) {}

  // Records an answer; times must not decrease. Empty `addresses` mean a failed lookup, which resolvers do
  // not cache.
  void record_answer(std::int64_t at_us, Addresses addresses, std::int64_t ttl_ms);
  bool empty() const { return entries_.empty(); }
  // Returns the address family of the first answer with addresses, or AF_UNSPEC.
  int family() const;

  // Returns the addresses in the client's simulated DNS cache at `now_us`. The reference is valid until the
  // next record_answer(). `cursor` is the client's read position in this history, and starts at 0. The
  // history must not be empty.
  const Addresses& cached_addresses(const SimulatedClient& client, std::int64_t now_us,
                                    std::size_t& cursor) const;

 private:
  struct Entry {
    std::int64_t since_us;
    Addresses addresses;  // the answer's addresses, sorted by IP
    std::int64_t ttl_ms;
  };
  bool has_cached_answer_expired(std::size_t entry, const SimulatedClient& client, std::int64_t now_us) const;

  const std::int64_t warm_us_;
  std::vector<Entry> entries_;
};

// The addresses that one connection tries, in order.
struct ConnectionAddressList {
  std::vector<SocketAddress> addresses;
  // The region to which the DNS answer counts as pointing. This is the faulty region if any address of the
  // answer is in it, and otherwise the region of the first address.
  std::uint16_t region = kNoRegion;
  bool is_single_region = true;
};
// Selects the addresses of a DNS answer that one connection tries. The first address is chosen round-robin,
// at index `turn`. It is followed by the addresses in other regions, as fallbacks (see `serve_from.next`).
//
// Other addresses in the first address's region are left out, so that a retry cannot hide a dead edge. `port`
// is used for edges that have no port in the topology.
ConnectionAddressList select_connect_targets(const DnsAnswerHistory::Addresses& answer, std::uint64_t turn,
                                             const DrillTopology& world, std::size_t drilled_region,
                                             std::uint16_t port);

}  // namespace meridian::drill

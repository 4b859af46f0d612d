#include "control-plane/drill/traffic/dns_answer_history.h"

#include <algorithm>
#include <utility>

namespace meridian::drill {

void DnsAnswerHistory::record_answer(std::int64_t at_us, Addresses addresses, std::int64_t ttl_ms) {
  std::sort(addresses.begin(), addresses.end(),
            [](const SocketAddress& a, const SocketAddress& b) { return a.ip() < b.ip(); });
  if (!entries_.empty() && entries_.back().addresses == addresses) {
    entries_.back().ttl_ms = ttl_ms;
  } else {
    entries_.push_back({at_us, std::move(addresses), ttl_ms});
  }
}

int DnsAnswerHistory::family() const {
  for (const Entry& entry : entries_) {
    if (!entry.addresses.empty()) return entry.addresses.front().family();
  }
  return AF_UNSPEC;
}

bool DnsAnswerHistory::has_cached_answer_expired(std::size_t entry, const SimulatedClient& client,
                                                 std::int64_t now_us) const {
  if (entry + 1 == entries_.size()) return false;
  const std::int64_t replaced_us = entries_[entry + 1].since_us;
  if (entries_[entry].addresses.empty() || replaced_us < warm_us_) return true;
  if (client.kind == ClientKind::kStaleDns) return false;
  const std::int64_t lifetime_us = std::max(entries_[entry].ttl_ms, client.min_ttl_ms) * 1000;
  return static_cast<double>(now_us - replaced_us) >= client.cache_phase * static_cast<double>(lifetime_us);
}

const DnsAnswerHistory::Addresses& DnsAnswerHistory::cached_addresses(const SimulatedClient& client,
                                                                      std::int64_t now_us,
                                                                      std::size_t& cursor) const {
  while (has_cached_answer_expired(cursor, client, now_us)) ++cursor;
  return entries_[cursor].addresses;
}

ConnectionAddressList select_connect_targets(const DnsAnswerHistory::Addresses& answer, std::uint64_t turn,
                                             const DrillTopology& world, std::size_t drilled_region,
                                             std::uint16_t port) {
  ConnectionAddressList route;
  std::uint16_t first = kNoRegion;
  for (std::size_t i = 0; i < answer.size(); ++i) {
    SocketAddress address = answer[(turn + i) % answer.size()];
    const std::optional<DrillTopology::EdgeEndpoint> endpoint = world.find_edge_by_ip(address.ip());
    address.set_port(endpoint && endpoint->port != 0 ? endpoint->port : port);
    const std::uint16_t region = endpoint ? static_cast<std::uint16_t>(endpoint->region) : kNoRegion;
    if (i == 0) route.region = first = region;
    if (i == 0 || region != first) route.addresses.push_back(address);
    if (region != first) route.is_single_region = false;
    if (region == drilled_region) route.region = region;
  }
  return route;
}

}  // namespace meridian::drill

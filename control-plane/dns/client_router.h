#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "control-plane/dns/client_area_index.h"
#include "control-plane/dns/client_prefix_table.h"
#include "lib/steering/map.h"

namespace meridian::name_server {

// ClientRouter lookups return an index into the DNS answers. Index 0 means "locate the client by its
// resolver's address". The steering map's regions are numbered from 1.
inline constexpr std::uint16_t kUseResolverLocation = 0;
inline constexpr std::uint16_t kFirstRegion = 1;

// Maps a client network to its serving region, for all sites that share one steering class. Each query looks
// up the client's geographic area and then chooses among that area's regions. Construction time therefore
// depends on the number of areas, not on the size of the GeoIP data. Thread-safe.
class ClientRouter {
 public:
  // The configuration can pin a client network to a fixed region, overriding the steering map. `may_pin`
  // says, for each region of the map, whether such pins to it are honoured.
  ClientRouter(std::shared_ptr<const ClientAreaIndex> areas, std::shared_ptr<const steering::SteeringMap> map,
               steering::SteeringMap::ClassId class_id, const std::vector<bool>& may_pin);
  // Creates a router with fixed answers from a prefix table, without GeoIP data or a steering map.
  explicit ClientRouter(ClientPrefixTable answers);
  ~ClientRouter() { delete merged_table_.load(); }
  ClientRouter(const ClientRouter&) = delete;
  ClientRouter& operator=(const ClientRouter&) = delete;

  ClientPrefixTable::LookupResult find_answer_index(const dns::IpBytes& client) const {
    const ClientPrefixTable::LookupResult found = find_answer_without_fallback(client);
    return found.answer == kUnlocated ? answer_for_unknown_location(client, found.scope) : found;
  }
  // Looks up an EDNS Client Subnet. Falls back to the resolver's location if the GeoIP data does not cover
  // the subnet.
  ClientPrefixTable::LookupResult find_answer_index(const dns::IpBytes& subnet,
                                                    const dns::IpBytes& resolver) const {
    const ClientPrefixTable::LookupResult found = find_answer_without_fallback(subnet);
    return found.answer == kUnlocated ? find_by_resolver(subnet, resolver, found.scope) : found;
  }

  // Merges adjacent networks with the same answer, so that resolvers can cache an answer for more clients.
  // Changes only ECS scopes, never answers, and takes time proportional to the GeoIP data. May run
  // concurrently with find(), but not with itself.
  void widen_ecs_scopes() const;
  // Returns the table built by widen_ecs_scopes(), or nullptr if it has not been built yet.
  const ClientPrefixTable* merged_prefix_table() const {
    return merged_table_.load(std::memory_order_acquire);
  }
  // Returns the index of client areas, or nullptr if the router was created from a lookup table only.
  const ClientAreaIndex* client_area_index() const { return areas_.get(); }

 private:
  // Sentinel answer index: the GeoIP data has no location for the network.
  static constexpr std::uint16_t kUnlocated = kFirstRegion + steering::kMaxRegions;
  // Answer indexes from this value up are placeholders for geographic areas that several regions share.
  // kFirstSplitArea + N stands for area N; pick_region_if_area_is_split() picks the region.
  static constexpr std::uint16_t kFirstSplitArea = kUnlocated + 1;

  // Looks up the client's answer index. Unlike find(), returns kUnlocated if the client's location is
  // unknown.
  ClientPrefixTable::LookupResult find_answer_without_fallback(const dns::IpBytes& client) const {
    const ClientPrefixTable* const merged = merged_table_.load(std::memory_order_acquire);
    return pick_region_if_area_is_split(merged != nullptr ? merged->find(client) : find_by_area(client),
                                        client);
  }
  // If the lookup result is an area split among several regions, resolves it to this client's region.
  ClientPrefixTable::LookupResult pick_region_if_area_is_split(ClientPrefixTable::LookupResult found,
                                                               const dns::IpBytes& client) const {
    if (found.answer < kFirstSplitArea) return found;
    return find_in_split_area(static_cast<geo::AreaId>(found.answer - kFirstSplitArea), client, found.scope);
  }
  ClientPrefixTable::LookupResult find_by_area(const dns::IpBytes& client) const;
  ClientPrefixTable::LookupResult find_in_split_area(geo::AreaId area, const dns::IpBytes& client,
                                                     std::uint8_t scope) const;
  ClientPrefixTable::LookupResult answer_for_unknown_location(const dns::IpBytes& client,
                                                              std::uint8_t scope) const {
    return pick_region_if_area_is_split({for_unlocated_, scope}, client);
  }
  ClientPrefixTable::LookupResult find_by_resolver(const dns::IpBytes& subnet, const dns::IpBytes& resolver,
                                                   std::uint8_t scope) const;
  std::vector<AnswerRange> merge_ranges_by_answer(const std::vector<ClientAreaIndex::Range>& ranges) const;
  // Returns the answer shared by all clients in these ranges, or nullopt if their answers differ.
  std::optional<std::uint16_t> answer_shared_by_all_ranges(const std::vector<AnswerRange>& ranges) const;

  const std::shared_ptr<const ClientAreaIndex> areas_;
  const std::shared_ptr<const steering::SteeringMap> map_;
  const steering::SteeringMap::ClassId class_ = 0;
  std::uint16_t for_unlocated_ = kUseResolverLocation;  // answer index for clients whose location is unknown
  std::vector<std::uint16_t> by_area_;  // answer index per area; the last entry is for private networks

  // Answer index of the region that the configuration forces for a network, indexed by Placement::pin.
  // nullopt lets the steering map decide.
  std::vector<std::optional<std::uint16_t>> by_pin_;
  mutable std::atomic<const ClientPrefixTable*> merged_table_{nullptr};  // owning pointer, set once
};

}  // namespace meridian::name_server

#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "control-plane/dns/client_areas.h"
#include "control-plane/dns/client_table.h"
#include "lib/steering/map.h"

namespace meridian::name_server {

// The answer that stands for the resolver's own location, and the answer of the map's first region.
inline constexpr std::uint16_t kUseResolverLocation = 0;
inline constexpr std::uint16_t kFirstRegion = 1;

// Finds the region of a client network for the sites of one class. Making a router takes time in proportion
// to the number of areas, whatever the size of the GeoIP data: each query looks up the client's area, and
// then chooses among that area's regions. Thread-safe.
class ClientRouter {
 public:
  // `may_pin` says for each region of the map whether a network that names it may be sent there.
  ClientRouter(std::shared_ptr<const ClientAreaIndex> areas, std::shared_ptr<const steering::SteeringMap> map,
               steering::SteeringMap::ClassId class_id, const std::vector<bool>& may_pin);
  // Answers from this table alone.
  explicit ClientRouter(ClientPrefixTable answers);
  ~ClientRouter() { delete merged_table_.load(); }
  ClientRouter(const ClientRouter&) = delete;
  ClientRouter& operator=(const ClientRouter&) = delete;

  ClientPrefixTable::LookupResult find(const dns::IpBytes& client) const {
    const ClientPrefixTable::LookupResult found = locate(client);
    return found.answer == kUnlocated ? find_unlocated(client, found.scope) : found;
  }
  // The same for a resolver's Client Subnet. If the data have no place for the subnet, the resolver's place
  // counts.
  ClientPrefixTable::LookupResult find(const dns::IpBytes& subnet, const dns::IpBytes& resolver) const {
    const ClientPrefixTable::LookupResult found = locate(subnet);
    return found.answer == kUnlocated ? find_by_resolver(subnet, resolver, found.scope) : found;
  }

  // Merges neighbouring networks with the same answer, so that resolvers can cache an answer for more
  // clients. This changes scopes but no answer, and takes time in proportion to the GeoIP data. It may run
  // while other threads call find(), but not on two threads at once.
  void widen_ecs_scopes() const;
  // Returns the result of widen_scopes(), or nullptr.
  const ClientPrefixTable* merged_table() const { return merged_table_.load(std::memory_order_acquire); }
  // Returns nullptr for a router that answers from a table alone.
  const ClientAreaIndex* areas() const { return areas_.get(); }

 private:
  // In place of an answer: the data have no place for the network.
  static constexpr std::uint16_t kUnlocated = kFirstRegion + steering::kMaxRegions;
  // In place of an answer, plus the number of an area: several regions share that area.
  static constexpr std::uint16_t kFirstSplitArea = kUnlocated + 1;

  // Like find(), but may return kUnlocated.
  ClientPrefixTable::LookupResult locate(const dns::IpBytes& client) const {
    const ClientPrefixTable* const merged = merged_table_.load(std::memory_order_acquire);
    return resolve_split_area(merged != nullptr ? merged->find(client) : find_by_area(client), client);
  }
  // Replaces a divided area by the region of this client.
  ClientPrefixTable::LookupResult resolve_split_area(ClientPrefixTable::LookupResult found,
                                                     const dns::IpBytes& client) const {
    if (found.answer < kFirstSplitArea) return found;
    return find_in_split_area(static_cast<geo::AreaId>(found.answer - kFirstSplitArea), client, found.scope);
  }
  ClientPrefixTable::LookupResult find_by_area(const dns::IpBytes& client) const;
  ClientPrefixTable::LookupResult find_in_split_area(geo::AreaId area, const dns::IpBytes& client,
                                                     std::uint8_t scope) const;
  ClientPrefixTable::LookupResult find_unlocated(const dns::IpBytes& client, std::uint8_t scope) const {
    return resolve_split_area({for_unlocated_, scope}, client);
  }
  ClientPrefixTable::LookupResult find_by_resolver(const dns::IpBytes& subnet, const dns::IpBytes& resolver,
                                                   std::uint8_t scope) const;
  std::vector<AnswerRange> merge_ranges(const std::vector<ClientAreaIndex::Range>& ranges) const;
  // Returns the answer that all clients of these ranges get, if there is one.
  std::optional<std::uint16_t> common_answer(const std::vector<AnswerRange>& ranges) const;

  const std::shared_ptr<const ClientAreaIndex> areas_;
  const std::shared_ptr<const steering::SteeringMap> map_;
  const steering::SteeringMap::ClassId class_ = 0;
  std::uint16_t for_unlocated_ = kUseResolverLocation;  // the answer for the area of unknown places
  std::vector<std::uint16_t> by_area_;                  // the last entry is for private networks
  std::vector<std::optional<std::uint16_t>> by_pin_;    // by ClientAreas::Place::pin
  mutable std::atomic<const ClientPrefixTable*> merged_table_{nullptr};  // owned
};

}  // namespace meridian::name_server

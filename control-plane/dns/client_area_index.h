#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/dns/client_prefix_table.h"
#include "lib/geo/locator.h"

namespace meridian::name_server {

// Maps every client network to its geographic area. Built once per version of the GeoIP data, independently
// of the steering map. The granularity is that of ClientPrefixTable (/24 and /56); a network that spans
// several areas gets the area of its first address. Immutable.
class ClientAreaIndex {
 public:
  struct Placement {
    // The network's geographic area. A private network has private_network_area() instead; its clients are
    // located by their resolver's address.
    geo::AreaId area = 0;
    // Index into pinned_regions() plus 1 if the configuration pins the network to a region; otherwise 0.
    std::uint16_t pin = 0;
    bool operator==(const Placement&) const = default;
  };
  struct Range {
    std::uint64_t first = 0;  // first network of the range, which extends to the start of the next range
    Placement place;
  };
  static geo::AreaId private_network_area() { return static_cast<geo::AreaId>(geo::all_areas().size()); }

  explicit ClientAreaIndex(const geo::Locator& locator);

  // find_area() looks up the client's Placement::area, and find_pinned_region() its Placement::pin. The
  // result's `scope` is the prefix length of the widest enclosing network with the same value.
  ClientPrefixTable::LookupResult find_area(const dns::IpBytes& client) const {
    return area_table_.find(client);
  }
  ClientPrefixTable::LookupResult find_pinned_region(const dns::IpBytes& client) const {
    return pin_table_ ? pin_table_->find(client) : ClientPrefixTable::LookupResult();
  }

  const std::vector<Range>& ipv4_ranges() const { return ipv4_ranges_; }
  const std::vector<Range>& ipv6_ranges() const { return ipv6_ranges_; }
  const std::vector<std::string>& pinned_regions() const { return pinned_regions_; }
  // Returns the memory used by the lookup tables.
  std::size_t memory_bytes() const {
    return area_table_.memory_bytes() + (pin_table_ ? pin_table_->memory_bytes() : 0);
  }

 private:
  std::vector<Range> build_network_ranges(const geo::Locator& locator, int family);
  Placement make_placement(const geo::Place& place);
  ClientPrefixTable build_prefix_table(std::uint16_t Placement::*member) const;

  std::vector<std::string> pinned_regions_;
  const std::vector<Range> ipv4_ranges_;
  const std::vector<Range> ipv6_ranges_;
  const ClientPrefixTable area_table_;
  std::optional<ClientPrefixTable> pin_table_;
};

}  // namespace meridian::name_server

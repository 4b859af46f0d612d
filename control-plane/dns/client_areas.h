#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/dns/client_table.h"
#include "lib/geo/locator.h"

namespace meridian::name_server {

// The area of every client network. It is built once for each version of the GeoIP data, and does not depend
// on the map. Networks count as in ClientTable; a network whose parts lie in several areas belongs to the
// area of its first part. Immutable.
class ClientAreaIndex {
 public:
  struct Placement {
    // private_area() for a private network, whose clients are where their resolver is.
    geo::AreaId area = 0;
    // 1 + an index of pinned_regions() if the configuration names the network's region, or else 0.
    std::uint16_t pin = 0;
    bool operator==(const Placement&) const = default;
  };
  struct Range {
    std::uint64_t first = 0;  // the range ends at the next one
    Placement place;
  };
  static geo::AreaId private_area() { return static_cast<geo::AreaId>(geo::areas().size()); }

  explicit ClientAreaIndex(const geo::Locator& locator);

  // These return a member of Place, with the widest network that has the same value.
  ClientPrefixTable::LookupResult find_area(const dns::IpBytes& client) const {
    return area_table_.find(client);
  }
  ClientPrefixTable::LookupResult find_pinned_region(const dns::IpBytes& client) const {
    return pin_table_ ? pin_table_->find(client) : ClientPrefixTable::LookupResult();
  }

  const std::vector<Range>& ipv4_ranges() const { return ipv4_ranges_; }
  const std::vector<Range>& ipv6_ranges() const { return ipv6_ranges_; }
  const std::vector<std::string>& pinned_regions() const { return pinned_regions_; }
  // Returns the memory of the lookup tables.
  std::size_t memory_bytes() const {
    return area_table_.memory_bytes() + (pin_table_ ? pin_table_->memory_bytes() : 0);
  }

 private:
  std::vector<Range> build_ranges(const geo::Locator& locator, int family);
  Placement make_placement(const geo::Place& place);
  ClientPrefixTable build_table(std::uint16_t Placement::*member) const;

  std::vector<std::string> pinned_regions_;
  const std::vector<Range> ipv4_ranges_;
  const std::vector<Range> ipv6_ranges_;
  const ClientPrefixTable area_table_;
  std::optional<ClientPrefixTable> pin_table_;
};

}  // namespace meridian::name_server

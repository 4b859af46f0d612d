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
class ClientAreas {
 public:
  struct Place {
    // private_area() for a private network, whose clients are where their resolver is.
    geo::AreaId area = 0;
    // 1 + an index of pinned_regions() if the configuration names the network's region, or else 0.
    std::uint16_t pin = 0;
    bool operator==(const Place&) const = default;
  };
  struct Range {
    std::uint64_t first = 0;  // the range ends at the next one
    Place place;
  };
  static geo::AreaId private_area() { return static_cast<geo::AreaId>(geo::areas().size()); }

  explicit ClientAreas(const geo::Locator& locator);

  // These return a member of Place, with the widest network that has the same value.
  ClientTable::Found find_area(const dns::IpBytes& client) const { return area_table_.find(client); }
  ClientTable::Found find_pin(const dns::IpBytes& client) const {
    return pin_table_ ? pin_table_->find(client) : ClientTable::Found();
  }

  const std::vector<Range>& v4() const { return v4_; }
  const std::vector<Range>& v6() const { return v6_; }
  const std::vector<std::string>& pinned_regions() const { return pinned_regions_; }
  // Returns the memory of the lookup tables.
  std::size_t bytes() const { return area_table_.bytes() + (pin_table_ ? pin_table_->bytes() : 0); }

 private:
  std::vector<Range> ranges_of(const geo::Locator& locator, int family);
  Place place_of(const geo::Place& place);
  ClientTable table_of(std::uint16_t Place::*member) const;

  std::vector<std::string> pinned_regions_;
  const std::vector<Range> v4_;
  const std::vector<Range> v6_;
  const ClientTable area_table_;
  std::optional<ClientTable> pin_table_;
};

}  // namespace meridian::name_server

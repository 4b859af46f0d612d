#include "lib/geo/location_table.h"

#include <algorithm>
#include <map>
#include <utility>

namespace meridian::geo {
namespace {

template <class Number>
struct Block {
  Number first;
  Number last;
  std::uint32_t value;
};

// Flattens CIDR blocks, which are either nested or disjoint, into the non-overlapping ranges of `to`. `open`
// is the stack of blocks that enclose the current address.
template <class Number>
void fill(std::vector<Block<Number>> blocks, AddressRangeMap<Number>& to) {
  std::stable_sort(blocks.begin(), blocks.end(), [](const Block<Number>& a, const Block<Number>& b) {
    return a.first != b.first ? a.first < b.first : a.last > b.last;
  });
  std::vector<Block<Number>> open;
  const auto close = [&] {
    const Number last = open.back().last;
    open.pop_back();
    if (last != AddressRangeMap<Number>::kLast)
      to.start_range(static_cast<Number>(last + 1), open.empty() ? 0 : open.back().value);
  };
  for (const Block<Number>& block : blocks) {
    while (!open.empty() && open.back().last < block.first) close();
    to.start_range(block.first, block.value);
    open.push_back(block);
  }
  while (!open.empty()) close();
}

}  // namespace

std::shared_ptr<const LocationTable> build_location_table(const std::vector<NetworkLocation>& networks) {
  auto layer = std::make_shared<LocationTable>();
  std::vector<Block<Ipv4Number>> v4;
  std::vector<Block<Ipv6Number>> v6;
  std::map<GeoLocation, std::uint32_t> values;
  for (const NetworkLocation& each : networks) {
    const auto [known, is_new] =
        values.try_emplace(each.place, static_cast<std::uint32_t>(layer->places.size()));
    const std::uint32_t value = known->second;
    if (is_new) {
      layer->places.push_back(each.place);
      layer->places.back().region = *layer->regions.emplace(each.place.region).first;
    }
    const unsigned bits = each.network.prefix_length();
    // Clear the host bits: "10.0.0.7/8" starts at 10.0.0.0.
    const SocketAddress first =
        Cidr::from_address_and_prefix(each.network.base_address(), bits).base_address();
    if (first.family() == AF_INET)
      v4.push_back({ipv4_to_number(first), last_address_in_network(ipv4_to_number(first), bits), value});
    else
      v6.push_back({ipv6_to_number(first), last_address_in_network(ipv6_to_number(first), bits), value});
  }
  fill(std::move(v4), layer->v4);
  fill(std::move(v6), layer->v6);
  return layer;
}

}  // namespace meridian::geo

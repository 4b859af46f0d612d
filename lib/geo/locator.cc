#include "lib/geo/locator.h"

#include <algorithm>
#include <bit>

namespace meridian::geo {

// A lookup result: the place, and the surrounding address range that shares it.
template <class Number>
struct GeoLocator::RangeMatch {
  GeoLocation place;
  Number first = 0;
  Number last = AddressRangeMap<Number>::kLast;
};

namespace {

const AddressRangeMap<Ipv4Number>& ranges_for_family(const LocationTable& layer, Ipv4Number) {
  return layer.v4;
}
const AddressRangeMap<Ipv6Number>& ranges_for_family(const LocationTable& layer, Ipv6Number) {
  return layer.v6;
}

template <class Known>
bool contradict(const Known& a, const Known& b) {
  return a != Known() && b != Known() && a != b;
}

void fill_missing_fields(GeoLocation& place, const GeoLocation& more) {
  if (place.asn == 0) place.asn = more.asn;
  if (place.region.empty()) place.region = more.region;
  if (contradict(place.country, more.country) || contradict(place.continent, more.continent)) return;
  if (place.country.is_unknown()) place.country = more.country;
  if (place.continent.empty()) place.continent = more.continent;
  if (!place.coordinates) place.coordinates = more.coordinates;
}

int leading_zeros(Ipv4Number number) { return std::countl_zero(number); }
int leading_zeros(Ipv6Number number) {
  const auto high = static_cast<std::uint64_t>(number >> 64U);
  return high != 0 ? std::countl_zero(high) : 64 + std::countl_zero(static_cast<std::uint64_t>(number));
}

// Returns the prefix length of the widest network that contains `address` and lies within [first, last].
template <class Number>
unsigned widest_prefix_length(Number address, Number first, Number last) {
  int bits = 0;
  if (first != 0) bits = leading_zeros(static_cast<Number>(address ^ (first - 1))) + 1;
  if (last != AddressRangeMap<Number>::kLast)
    bits = std::max(bits, leading_zeros(static_cast<Number>(address ^ (last + 1))) + 1);
  return static_cast<unsigned>(bits);
}

template <class Number>
Cidr containing_network(Number address, unsigned bits) {
  return Cidr::from_address_and_prefix(number_to_address(address), bits);
}

}  // namespace

template <class Number>
GeoLocator::RangeMatch<Number> GeoLocator::find_range_in_tables(Number address) const {
  RangeMatch<Number> found;
  for (const std::shared_ptr<const LocationTable>& layer : layers_) {
    const typename AddressRangeMap<Number>::Range range = ranges_for_family(*layer, address).find(address);
    found.first = std::max(found.first, range.first);
    found.last = std::min(found.last, range.last);
    if (range.value != 0) fill_missing_fields(found.place, layer->places[range.value]);
  }
  return found;
}

LocatedNetwork GeoLocator::find(const SocketAddress& address) const {
  const SocketAddress plain = extract_embedded_ipv4(address);
  if (plain.family() == AF_INET) {
    const Ipv4Number number = ipv4_to_number(plain);
    const RangeMatch<Ipv4Number> found = find_range_in_tables(number);
    return {found.place, containing_network(number, widest_prefix_length(number, found.first, found.last))};
  }
  if (plain.family() != AF_INET6) return {};
  const Ipv6Number number = ipv6_to_number(plain);
  const RangeMatch<Ipv6Number> found = find_range_in_tables(number);
  return {found.place, containing_network(number, widest_prefix_length(number, found.first, found.last))};
}

template <class Number>
void GeoLocator::for_each_network_in_family(const OnNetwork& call) const {
  RangeMatch<Number> found = find_range_in_tables(Number{0});
  while (true) {
    RangeMatch<Number> next;
    // Merge adjacent ranges that have the same location; they are split only because the source tables have
    // different boundaries.
    while (found.last != AddressRangeMap<Number>::kLast) {
      next = find_range_in_tables(static_cast<Number>(found.last + 1));
      if (next.place != found.place) break;
      found.last = next.last;
    }
    for (Number at = found.first;;) {
      const unsigned bits = widest_prefix_length(at, at, found.last);
      call(containing_network(at, bits), found.place);
      const Number last = last_address_in_network(at, bits);
      if (last == found.last) break;
      at = static_cast<Number>(last + 1);
    }
    if (found.last == AddressRangeMap<Number>::kLast) return;
    found = next;
  }
}

void GeoLocator::for_each_network(int family, const OnNetwork& call) const {
  if (family == AF_INET)
    for_each_network_in_family<Ipv4Number>(call);
  else
    for_each_network_in_family<Ipv6Number>(call);
}

}  // namespace meridian::geo

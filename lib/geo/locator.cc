#include "lib/geo/locator.h"

#include <algorithm>
#include <bit>

namespace meridian::geo {

// A lookup result: the place, and the surrounding address range that shares it.
template <class Number>
struct Locator::RangeMatch {
  Place place;
  Number first = 0;
  Number last = AddressRangeMap<Number>::kLast;
};

namespace {

const AddressRangeMap<V4>& ranges_of(const LocationTable& layer, V4) { return layer.v4; }
const AddressRangeMap<V6>& ranges_of(const LocationTable& layer, V6) { return layer.v6; }

template <class Known>
bool contradict(const Known& a, const Known& b) {
  return a != Known() && b != Known() && a != b;
}

void complete(Place& place, const Place& more) {
  if (place.asn == 0) place.asn = more.asn;
  if (place.region.empty()) place.region = more.region;
  if (contradict(place.country, more.country) || contradict(place.continent, more.continent)) return;
  if (place.country.is_unknown()) place.country = more.country;
  if (place.continent.empty()) place.continent = more.continent;
  if (!place.at) place.at = more.at;
}

int leading_zeros(V4 number) { return std::countl_zero(number); }
int leading_zeros(V6 number) {
  const auto high = static_cast<std::uint64_t>(number >> 64U);
  return high != 0 ? std::countl_zero(high) : 64 + std::countl_zero(static_cast<std::uint64_t>(number));
}

// Returns the prefix length of the widest network that contains `address` and lies within [first, last].
template <class Number>
unsigned widest(Number address, Number first, Number last) {
  int bits = 0;
  if (first != 0) bits = leading_zeros(static_cast<Number>(address ^ (first - 1))) + 1;
  if (last != AddressRangeMap<Number>::kLast)
    bits = std::max(bits, leading_zeros(static_cast<Number>(address ^ (last + 1))) + 1);
  return static_cast<unsigned>(bits);
}

template <class Number>
Cidr network_of(Number address, unsigned bits) {
  return Cidr::containing(number_to_address(address), bits);
}

}  // namespace

template <class Number>
Locator::RangeMatch<Number> Locator::look_up(Number address) const {
  RangeMatch<Number> found;
  for (const std::shared_ptr<const LocationTable>& layer : layers_) {
    const typename AddressRangeMap<Number>::Range range = ranges_of(*layer, address).find(address);
    found.first = std::max(found.first, range.first);
    found.last = std::min(found.last, range.last);
    if (range.value != 0) complete(found.place, layer->places[range.value]);
  }
  return found;
}

LocatedNetwork Locator::find(const SocketAddress& address) const {
  const SocketAddress plain = embedded_v4(address);
  if (plain.family() == AF_INET) {
    const V4 number = ipv4_to_number(plain);
    const RangeMatch<V4> found = look_up(number);
    return {found.place, network_of(number, widest(number, found.first, found.last))};
  }
  if (plain.family() != AF_INET6) return {};
  const V6 number = ipv6_to_number(plain);
  const RangeMatch<V6> found = look_up(number);
  return {found.place, network_of(number, widest(number, found.first, found.last))};
}

template <class Number>
void Locator::visit_networks(const OnNetwork& call) const {
  RangeMatch<Number> found = look_up(Number{0});
  while (true) {
    RangeMatch<Number> next;
    // Merge adjacent ranges that have the same place but are split by layer boundaries.
    while (found.last != AddressRangeMap<Number>::kLast) {
      next = look_up(static_cast<Number>(found.last + 1));
      if (next.place != found.place) break;
      found.last = next.last;
    }
    for (Number at = found.first;;) {
      const unsigned bits = widest(at, at, found.last);
      call(network_of(at, bits), found.place);
      const Number last = last_address_in_network(at, bits);
      if (last == found.last) break;
      at = static_cast<Number>(last + 1);
    }
    if (found.last == AddressRangeMap<Number>::kLast) return;
    found = next;
  }
}

void Locator::for_each_network(int family, const OnNetwork& call) const {
  if (family == AF_INET)
    visit_networks<V4>(call);
  else
    visit_networks<V6>(call);
}

}  // namespace meridian::geo

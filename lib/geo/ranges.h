#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "lib/net/address.h"

namespace meridian::geo {

// IP addresses as host-order integers, for range arithmetic.
using Ipv4Number = std::uint32_t;
using Ipv6Number = unsigned __int128;

Ipv4Number ipv4_to_number(const SocketAddress& address);
Ipv6Number ipv6_to_number(const SocketAddress& address);
SocketAddress number_to_address(Ipv4Number number);
SocketAddress number_to_address(Ipv6Number number);

// Returns the last address of the network with the base `first` and the prefix length `bits`.
template <class Number>
constexpr Number last_address_in_network(Number first, unsigned bits) {
  constexpr auto kAll = static_cast<Number>(~Number{0});
  return bits == 0 ? kAll : bits == 8 * sizeof(Number) ? first : static_cast<Number>(first | (kAll >> bits));
}

// Maps every address of one family to a value, stored as sorted ranges. Must be filled in ascending order.
// Unset addresses map to 0.
template <class Number>
class AddressRangeMap {
 public:
  struct Range {
    Number first = 0;
    Number last = kLast;
    std::uint32_t value = 0;
  };
  static constexpr Number kLast = static_cast<Number>(~Number{0});

  // Assigns `value` to all addresses from `first` on. `first` must not be lower than in the previous call.
  void start_range(Number first, std::uint32_t value) {
    if (firsts_.back() == first) {
      values_.back() = value;
    } else if (values_.back() != value) {
      firsts_.push_back(first);
      values_.push_back(value);
    }
    const std::size_t size = values_.size();
    if (size < 2 || values_[size - 2] != values_[size - 1]) return;
    firsts_.pop_back();
    values_.pop_back();
  }
  Range find(Number address) const {
    const auto next = std::upper_bound(firsts_.begin(), firsts_.end(), address);
    const auto index = static_cast<std::size_t>(next - firsts_.begin()) - 1;
    return {firsts_[index], next == firsts_.end() ? kLast : static_cast<Number>(*next - 1), values_[index]};
  }
  std::size_t size() const { return values_.size(); }
  const std::vector<std::uint32_t>& values() const { return values_; }
  void shrink_to_fit() { firsts_.shrink_to_fit(), values_.shrink_to_fit(); }

 private:
  std::vector<Number> firsts_ = {0};
  std::vector<std::uint32_t> values_ = {0};
};

}  // namespace meridian::geo

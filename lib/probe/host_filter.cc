#include "lib/probe/host_filter.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include "lib/base/hash.h"

namespace meridian::probe {
namespace {

// The positions are a part of the protocol between releases.
std::array<std::size_t, 9> filter_positions(std::string_view pattern) {
  const std::uint64_t hash = hash_bytes(pattern), step = (hash >> 32) | 1;
  std::array<std::size_t, 9> positions{};
  for (std::size_t i = 0; i < positions.size(); ++i)
    positions[i] = (hash + i * step) % (8 * HostFilter::kBytes);
  return positions;
}

}  // namespace

std::optional<HostFilter> HostFilter::from_bytes(std::string_view bytes) {
  if (bytes.size() != kBytes) return std::nullopt;
  HostFilter filter;
  filter.bits_ = bytes;
  return filter;
}

void HostFilter::add(std::string_view pattern) {
  for (const std::size_t at : filter_positions(pattern))
    bits_[at / 8] = static_cast<char>(bits_[at / 8] | (1 << at % 8));
}

bool HostFilter::may_contain(std::string_view pattern) const {
  return std::ranges::all_of(filter_positions(pattern),
                             [this](std::size_t at) { return (bits_[at / 8] & (1 << at % 8)) != 0; });
}

}  // namespace meridian::probe

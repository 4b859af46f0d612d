#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace meridian::dns {

using SipKey = std::array<unsigned char, 16>;

// Returns the SipHash-2-4 keyed hash of `bytes`.
std::uint64_t siphash(const SipKey& key, std::string_view bytes);

}  // namespace meridian::dns

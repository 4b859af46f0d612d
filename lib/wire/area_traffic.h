#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::wire {

// An edge's counts of the clients of one area since it started. The edge takes a sample, so only large
// numbers are exact.
struct AreaTraffic {
  std::string area;  // by its name, as releases may number them differently
  std::uint64_t requests = 0;
  // To clients that have connected: how many were measured, and the sum.
  std::uint64_t round_trips = 0;
  std::uint64_t round_trips_us = 0;
  bool operator==(const AreaTraffic&) const = default;
};

inline constexpr std::size_t kMaxAreas = 2000;
inline constexpr std::size_t kMaxAreasBytes = 128 * 1024;

// "DE 6400 23 460000, FR 640 0 0": a report has it each time, so it is short.
std::string serialize_area_traffic(std::span<const AreaTraffic> areas);
// Returns nullopt if the text is malformed.
std::optional<std::vector<AreaTraffic>> parse_area_traffic(std::string_view text);

}  // namespace meridian::wire

#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::wire {

// An edge's traffic counts for one area since the edge started. The counts are sampled, so only large values
// are accurate.
struct AreaTraffic {
  std::string area;  // name of the geographic area; IDs are not sent, as they may differ between releases
  std::uint64_t requests = 0;
  // The number and the sum of RTT samples from client connections.
  std::uint64_t round_trips = 0;
  std::uint64_t round_trips_us = 0;
  bool operator==(const AreaTraffic&) const = default;
};

inline constexpr std::size_t kMaxAreas = 2000;
inline constexpr std::size_t kMaxAreasBytes = 128 * 1024;

// Serializes the counts like "DE 6400 23 460000, FR 640 0 0". The format is compact because every report
// includes it.
std::string serialize_area_traffic(std::span<const AreaTraffic> areas);
// Parses the output of serialize_area_traffic(). Returns nullopt if the text is malformed.
std::optional<std::vector<AreaTraffic>> parse_area_traffic(std::string_view text);

}  // namespace meridian::wire

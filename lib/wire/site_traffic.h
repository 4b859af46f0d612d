#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace meridian::wire {

// First bytes that came within so many milliseconds, each by itself; one more number counts the slower ones.
inline constexpr std::array<std::uint64_t, 5> kFirstByteBoundsMs = {5, 25, 100, 500, 2500};
using FirstByteHistogram = std::array<std::uint64_t, kFirstByteBoundsMs.size() + 1>;

// An edge's counts of the clients of one site.
struct SiteCounts {
  std::uint64_t requests = 0;
  std::uint64_t hits = 0;  // answered from the cache
  // Answers of 400 and above, by whose fault they were.
  std::uint64_t client_errors = 0;
  std::uint64_t edge_errors = 0;
  std::uint64_t origin_errors = 0;
  FirstByteHistogram from_cache = {};
  FirstByteHistogram from_origin = {};
  bool operator==(const SiteCounts&) const = default;

  SiteCounts& operator+=(const SiteCounts& other);
  // A count that was larger earlier gives 0.
  SiteCounts& operator-=(const SiteCounts& earlier);
  // The counts that belong to the first `part_ms` of `whole_ms`, if they came evenly.
  SiteCounts prorated(std::int64_t part_ms, std::int64_t whole_ms) const;
};

// One site's part of a report: the counts since the last report to a node.
struct SiteTraffic {
  std::string site;
  std::uint64_t span_ms = 0;  // until now
  SiteCounts counts;
  bool operator==(const SiteTraffic&) const = default;
};

// The limit for one report. Sites that do not fit come with the next reports.
inline constexpr std::size_t kMaxReportedSites = 200;
inline constexpr std::size_t kMaxSiteNameBytes = 256;

// "120 90 3 0 1 80 10 0 0 0 0 20 9 1 0 0 0": the counts in their order.
std::string serialize_site_counts(const SiteCounts& counts);
// Numbers behind the known ones, of a later version, are skipped. Returns nullopt if the text is malformed.
std::optional<SiteCounts> parse_site_counts(std::string_view text);

}  // namespace meridian::wire

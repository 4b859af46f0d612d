#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace meridian::wire {

// Upper bounds of the time-to-first-byte histogram buckets. Counts are non-cumulative, with one extra bucket
// for slower responses.
inline constexpr std::array<std::uint64_t, 5> kFirstByteBoundsMs = {5, 25, 100, 500, 2500};
using FirstByteHistogram = std::array<std::uint64_t, kFirstByteBoundsMs.size() + 1>;

// An edge's request counters for one site.
struct SiteRequestCounters {
  std::uint64_t requests = 0;
  std::uint64_t hits = 0;  // requests served from the cache

  // Counts of responses with status 400 or above, split by whether the client, the edge or the origin caused
  // the error.
  std::uint64_t client_errors = 0;
  std::uint64_t edge_errors = 0;
  std::uint64_t origin_errors = 0;
  FirstByteHistogram from_cache = {};
  FirstByteHistogram from_origin = {};
  bool operator==(const SiteRequestCounters&) const = default;

  SiteRequestCounters& operator+=(const SiteRequestCounters& other);
  // Subtracts `earlier`, saturating at 0.
  SiteRequestCounters& operator-=(const SiteRequestCounters& earlier);
  // Returns the counts scaled by `part_ms` / `whole_ms`, assuming a uniform rate.
  SiteRequestCounters scaled_to_interval(std::int64_t part_ms, std::int64_t whole_ms) const;
};

// One site's traffic in an edge's status report, counted since the last report to the same control node.
struct SiteTraffic {
  std::string site;
  std::uint64_t span_ms = 0;  // length of the counted interval, which ends now
  SiteRequestCounters counts;
  bool operator==(const SiteTraffic&) const = default;
};

// Maximum number of sites per report. The remaining sites follow in later reports.
inline constexpr std::size_t kMaxReportedSites = 200;
inline constexpr std::size_t kMaxSiteNameBytes = 256;

// Serializes the counts in declaration order, such as "120 90 3 0 1 80 10 0 0 0 0 20 9 1 0 0 0".
std::string serialize_site_counts(const SiteRequestCounters& counts);
// Parses the output of serialize_site_counts(), ignoring extra numbers from later versions. Returns nullopt
// if the text is malformed.
std::optional<SiteRequestCounters> parse_site_counts(std::string_view text);

}  // namespace meridian::wire

#include "edge/fleet/control_report.h"

#include <algorithm>
#include <type_traits>

#include "lib/geo/areas.h"

namespace meridian::edge {
namespace {

// Returns true if the response came from the cache.
bool is_hit(stats::CacheResult result) {
  return result == stats::CacheResult::kHit || result == stats::CacheResult::kStale ||
         result == stats::CacheResult::kRevalidated;
}

template <class... L>
std::uint64_t counter_value(const stats::ThreadCounters& counters,
                            stats::Counter<stats::Labels<L...>> counter, std::type_identity_t<L>... labels) {
  return counters.read_cell(counter.first + stats::Labels<L...>::index(labels...));
}

template <class B>
std::uint64_t histogram_count(const stats::ThreadCounters& counters,
                              stats::Histogram<B, stats::Labels<>> histogram) {
  std::uint64_t count = 0;
  for (std::size_t i = 0; i <= B::kBounds.size(); ++i) count += counters.read_cell(histogram.first + i);
  return count;
}

wire::FirstByteHistogram first_byte_histogram(const SiteCounterTotals& sums, stats::AnsweredFrom from) {
  static_assert(std::ranges::equal(stats::buckets::kSiteDuration::kBounds, wire::kFirstByteBoundsUs),
                "reports have the bounds of the metric; others need a new member of the report");
  return sums.first_byte[static_cast<std::size_t>(from)].counts;
}

wire::SiteRequestCounters to_site_counts(const SiteCounterTotals& sums) {
  wire::SiteRequestCounters counts;
  for (std::size_t i = 0; i < sums.requests.size(); ++i) {
    counts.requests += sums.requests[i];
    constexpr std::size_t kStatuses = stats::LabelTraits<stats::StatusClass>::kCount;
    if (is_hit(static_cast<stats::CacheResult>(i / kStatuses))) counts.hits += sums.requests[i];
    const auto status = static_cast<stats::StatusClass>(i % kStatuses);
    if (status >= stats::StatusClass::k2xx && status <= stats::StatusClass::k5xx)
      counts.statuses[i % kStatuses - static_cast<std::size_t>(stats::StatusClass::k2xx)] += sums.requests[i];
  }
  counts.hits += sums.shared_hits;
  counts.sent_bytes = sums.sent_bytes;
  for (std::size_t i = 0; i < sums.misses.size(); ++i) {
    if (sums.misses[i] > 0)
      counts.misses.emplace(http::reason_token(static_cast<http::MissReason>(i)), sums.misses[i]);
  }
  const auto errors = [&sums](stats::Side side) { return sums.errors[static_cast<std::size_t>(side)]; };
  counts.client_errors = errors(stats::Side::kClient);
  counts.edge_errors = errors(stats::Side::kEdge);
  counts.origin_errors = errors(stats::Side::kOrigin);
  counts.from_cache = first_byte_histogram(sums, stats::AnsweredFrom::kCache);
  counts.from_origin = first_byte_histogram(sums, stats::AnsweredFrom::kOrigin);
  return counts;
}

}  // namespace

const std::string& edge_name(const config::EdgeConfig& config) {
  return config.peers ? config.peers->self : config.name;
}

std::string metrics_url(const config::AdminConfig& admin, std::uint16_t port) {
  if (port == 0) return {};
  SocketAddress address = admin.address;
  address.set_port(port);
  return (admin.has_tls ? "https://" : "http://") +
         (admin.public_address.empty() ? address.to_string() : admin.public_address);
}

void add_client_requests(std::span<const stats::ThreadCounters* const> thread_counters,
                         health::ClientTraffic& to) {
  constexpr std::size_t kStatuses = stats::LabelTraits<stats::StatusClass>::kCount;
  for (const stats::ThreadCounters* const counters : thread_counters) {
    to.relay_answers +=
        counters->read_cell(stats::kReroutes.first + static_cast<std::size_t>(stats::RerouteEnd::kAnswered));
    for (std::size_t i = 0; i < stats::Labels<stats::CacheResult, stats::StatusClass>::kCells; ++i) {
      const std::uint64_t count = counters->read_cell(stats::kRequests.first + i);
      to.requests += count;
      using enum stats::CacheResult;
      const auto result = static_cast<stats::CacheResult>(i / kStatuses);
      const auto status = static_cast<stats::StatusClass>(i % kStatuses);
      if (status >= stats::StatusClass::k5xx) to.failed_requests += count;
      const bool is_aborted = status == stats::StatusClass::kAborted;
      if (result == kHit || result == kStale || result == kTunnel || (result == kLocal && !is_aborted))
        continue;
      to.misses += count;
      if (is_aborted) to.failed_misses += count;
    }
  }
}

void add_request_totals(std::span<const stats::ThreadCounters* const> thread_counters,
                        wire::EdgeStatusReport& to) {
  using Index = stats::Labels<stats::CacheResult, stats::StatusClass>;
  std::uint64_t client_errors = 0;
  for (const stats::ThreadCounters* const counters : thread_counters) {
    to.hits += counter_value(*counters, stats::kSharedHits);
    to.unknown_host_requests += counter_value(*counters, stats::kUnknownHost);
    for (std::size_t i = 0; i < stats::LabelTraits<stats::CacheResult>::kCount; ++i) {
      const auto result = static_cast<stats::CacheResult>(i);
      for (std::size_t j = 0; j < stats::LabelTraits<stats::StatusClass>::kCount; ++j) {
        const auto status = static_cast<stats::StatusClass>(j);
        const std::uint64_t count =
            counters->read_cell(stats::kRequests.first + Index::index(result, status));
        to.requests += count;
        if (is_hit(result)) to.hits += count;
        if (status == stats::StatusClass::k5xx) to.errors += count;
        if (status == stats::StatusClass::k4xx) client_errors += count;
        if (status == stats::StatusClass::k3xx) to.redirects += count;
      }
    }
  }
  to.client_errors = client_errors;
}

std::vector<wire::AreaTraffic> traffic_by_area(const std::deque<ClientTrafficSampler>& traffic) {
  std::vector<ClientTrafficSampler::AreaTotals> sums;
  for (const ClientTrafficSampler& each : traffic) each.add_totals_to(sums);
  std::vector<wire::AreaTraffic> areas;
  for (std::size_t i = 0; i < sums.size(); ++i) {
    if (sums[i].requests == 0 && sums[i].round_trips == 0) continue;
    areas.push_back({std::string(geo::all_areas()[i].name), sums[i].requests, sums[i].round_trips,
                     sums[i].round_trips_us});
  }
  return areas;
}

std::vector<wire::SiteTraffic> site_traffic_totals(const SiteSeriesRegistry& registry) {
  std::vector<wire::SiteTraffic> totals;
  for (const auto& series : registry.current_series())
    totals.push_back({series->name(), 0, to_site_counts(series->sum_counters())});
  return totals;
}

OriginRequestCounts sum_origin_request_counts(std::span<const stats::ThreadCounters* const> thread_counters) {
  OriginRequestCounts counts;
  for (const stats::ThreadCounters* const counters : thread_counters) {
    counts.answers += histogram_count(*counters, stats::kOriginFirstByte);
    counts.failures += counter_value(*counters, stats::kErrorAnswers, stats::Side::kOrigin) +
                       counter_value(*counters, stats::kRevalidations, stats::Revalidation::kFailed) +
                       counter_value(*counters, stats::kRevalidations, stats::Revalidation::kServedStale);
  }
  return counts;
}

std::uint64_t failed_cross_region_requests(std::span<const stats::ThreadCounters* const> thread_counters) {
  std::uint64_t lost = 0;
  for (const stats::ThreadCounters* const counters : thread_counters) {
    for (const stats::HopRole role : {stats::HopRole::kShield, stats::HopRole::kShieldPeer})
      lost += counter_value(*counters, stats::kHops, role, stats::HopEnd::kFailed);
  }
  return lost;
}

}  // namespace meridian::edge

#include "lib/wire/site_traffic.h"

#include <algorithm>
#include <vector>

#include "lib/wire/parameters.h"
#include "lib/wire/text.h"

namespace meridian::wire {
namespace {

// The first release had one bucket for all times up to 5 ms. The report format still begins with that bucket.
constexpr std::size_t kFineBuckets = 2;
constexpr std::size_t kRequiredNumbers = 17;

// Returns the addresses of all counters except `misses`, in serialization order.
template <class Counts>
auto site_counter_addresses(Counts& counts) {
  std::vector<decltype(&counts.requests)> numbers = {&counts.requests, &counts.hits, &counts.client_errors,
                                                     &counts.edge_errors, &counts.origin_errors};
  for (auto* const histogram : {&counts.from_cache, &counts.from_origin}) {
    for (std::size_t i = kFineBuckets; i < histogram->size(); ++i) numbers.push_back(&(*histogram)[i]);
  }
  for (auto* const histogram : {&counts.from_cache, &counts.from_origin}) {
    for (std::size_t i = 0; i < kFineBuckets; ++i) numbers.push_back(&(*histogram)[i]);
  }
  numbers.push_back(&counts.sent_bytes);
  for (auto& status : counts.statuses) numbers.push_back(&status);
  return numbers;
}

// Calls `combine` with each counter of `counts` and the corresponding one of `other`.
template <class Combine>
void combine_site_counters(SiteRequestCounters& counts, const SiteRequestCounters& other,
                           const Combine& combine) {
  const auto to = site_counter_addresses(counts);
  const auto from = site_counter_addresses(other);
  for (std::size_t i = 0; i < to.size(); ++i) combine(*to[i], *from[i]);
  for (const auto& [reason, count] : other.misses) {
    if (counts.misses.size() < kMaxMissReasons || counts.misses.contains(reason))
      combine(counts.misses[reason], count);
  }
  std::erase_if(counts.misses, [](const auto& entry) { return entry.second == 0; });
}

}  // namespace

SiteRequestCounters& SiteRequestCounters::operator+=(const SiteRequestCounters& other) {
  combine_site_counters(*this, other, [](std::uint64_t& to, std::uint64_t more) { to += more; });
  return *this;
}

SiteRequestCounters& SiteRequestCounters::operator-=(const SiteRequestCounters& earlier) {
  combine_site_counters(*this, earlier,
                        [](std::uint64_t& from, std::uint64_t before) { from -= std::min(from, before); });
  return *this;
}

SiteRequestCounters SiteRequestCounters::scaled_to_interval(std::int64_t part_ms,
                                                            std::int64_t whole_ms) const {
  const double share =
      static_cast<double>(part_ms) / static_cast<double>(std::max<std::int64_t>(whole_ms, 1));
  SiteRequestCounters first;
  combine_site_counters(first, *this, [share](std::uint64_t& to, std::uint64_t all) {
    to = share >= 1 ? all : static_cast<std::uint64_t>(static_cast<double>(all) * share);
  });
  return first;
}

std::string serialize_site_counts(const SiteRequestCounters& counts) {
  SiteRequestCounters merged = counts;
  for (FirstByteHistogram* const histogram : {&merged.from_cache, &merged.from_origin}) {
    for (std::size_t i = 0; i < kFineBuckets; ++i) (*histogram)[kFineBuckets] += (*histogram)[i];
  }
  std::string text;
  for (const std::uint64_t* const number : site_counter_addresses(merged))
    text.append(text.empty() ? "" : " ").append(std::to_string(*number));
  return text;
}

std::optional<SiteRequestCounters> parse_site_counts(std::string_view text) {
  SiteRequestCounters counts;
  const auto numbers = site_counter_addresses(counts);
  for (std::size_t i = 0; i < kRequiredNumbers || !text.empty(); ++i) {
    const auto number = parse_number(consume_until(" ", text), UINT64_MAX);
    if (!number) return std::nullopt;
    if (i < numbers.size()) *numbers[i] = *number;
  }
  for (FirstByteHistogram* const histogram : {&counts.from_cache, &counts.from_origin}) {
    for (std::size_t i = 0; i < kFineBuckets; ++i) {
      (*histogram)[i] = std::min((*histogram)[i], (*histogram)[kFineBuckets]);
      (*histogram)[kFineBuckets] -= (*histogram)[i];
    }
  }
  return counts;
}

std::string serialize_miss_counts(const MissCounts& misses) {
  std::string text;
  for (const auto& [reason, count] : misses)
    text.append(text.empty() ? "" : " ").append(reason).append(" ").append(std::to_string(count));
  return text;
}

std::optional<MissCounts> parse_miss_counts(std::string_view text) {
  MissCounts misses;
  while (!text.empty()) {
    const std::string_view reason = consume_until(" ", text);
    const auto count = parse_number(consume_until(" ", text), UINT64_MAX);
    if (reason.empty() || !count) return std::nullopt;
    if (*count > 0 && misses.size() < kMaxMissReasons) misses.emplace(reason, *count);
  }
  return misses;
}

}  // namespace meridian::wire

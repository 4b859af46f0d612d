#include "lib/wire/site_traffic.h"

#include <algorithm>

#include "lib/wire/parameters.h"
#include "lib/wire/text.h"

namespace meridian::wire {
namespace {

// Calls `visit_pair` with each pair of corresponding counters in `counts` and `other`, in serialization
// order.
template <class Counts, class Other, class Take>
void visit_numbers(Counts& counts, Other& other, const Take& visit_pair) {
  for (const auto number :
       {&SiteRequestCounters::requests, &SiteRequestCounters::hits, &SiteRequestCounters::client_errors,
        &SiteRequestCounters::edge_errors, &SiteRequestCounters::origin_errors})
    visit_pair(counts.*number, other.*number);
  for (const auto bytes : {&SiteRequestCounters::from_cache, &SiteRequestCounters::from_origin}) {
    for (std::size_t i = 0; i < (counts.*bytes).size(); ++i)
      visit_pair((counts.*bytes)[i], (other.*bytes)[i]);
  }
}

}  // namespace

SiteRequestCounters& SiteRequestCounters::operator+=(const SiteRequestCounters& other) {
  visit_numbers(*this, other, [](std::uint64_t& to, std::uint64_t more) { to += more; });
  return *this;
}

SiteRequestCounters& SiteRequestCounters::operator-=(const SiteRequestCounters& earlier) {
  visit_numbers(*this, earlier,
                [](std::uint64_t& from, std::uint64_t before) { from -= std::min(from, before); });
  return *this;
}

SiteRequestCounters SiteRequestCounters::scaled_to_interval(std::int64_t part_ms,
                                                            std::int64_t whole_ms) const {
  const double share =
      static_cast<double>(part_ms) / static_cast<double>(std::max<std::int64_t>(whole_ms, 1));
  SiteRequestCounters first;
  visit_numbers(first, *this, [share](std::uint64_t& to, std::uint64_t all) {
    to = share >= 1 ? all : static_cast<std::uint64_t>(static_cast<double>(all) * share);
  });
  return first;
}

std::string serialize_site_counts(const SiteRequestCounters& counts) {
  std::string text;
  visit_numbers(counts, counts, [&text](std::uint64_t number, std::uint64_t) {
    text.append(text.empty() ? "" : " ").append(std::to_string(number));
  });
  return text;
}

std::optional<SiteRequestCounters> parse_site_counts(std::string_view text) {
  SiteRequestCounters counts;
  bool is_whole = true;
  const auto read = [&](std::uint64_t& to) {
    const auto number = parse_number(consume_until(" ", text), UINT64_MAX);
    is_whole = is_whole && number;
    to = number.value_or(0);
  };
  visit_numbers(counts, counts, [&](std::uint64_t& to, std::uint64_t&) { read(to); });
  for (std::uint64_t unknown = 0; is_whole && !text.empty();) read(unknown);
  return is_whole ? std::optional(counts) : std::nullopt;
}

}  // namespace meridian::wire

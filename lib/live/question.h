#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/live/request_filter.h"

// The questions that a control node puts to an edge, in its answer to the edge's report. Pure functions.
//
//   {"questions":[{"id":"3f0a...","ask":"requests","filter":{"status":"5xx"},"most":100},
//                 {"id":"81c2...","ask":"top","by":"url","filter":{},"most":512}]}
//
// The edge answers to the same node (answer.h), until the question is missing in such an answer. Programs
// that know no questions send 204, and ignore what comes in its place.
namespace meridian::live {

enum class TopBy : std::uint8_t { kUrl, kMissedUrl, kError, kClient, kBytes };
std::string_view name_of(TopBy by);
std::optional<TopBy> parse_top_by(std::string_view text);
// "url, missed-url, ...".
std::string top_by_names();

struct LiveQuery {
  std::string id;            // 16 hex digits
  std::optional<TopBy> top;  // nothing: it asks for the requests themselves
  std::vector<FilterText> filter;
  std::uint64_t limit = 0;  // lines a second, or keys
  bool operator==(const LiveQuery&) const = default;
};

// The questions of one node to one edge.
inline constexpr std::size_t kMaxQuestions = 64;
inline constexpr std::uint64_t kMaxLines = 100;  // a second, of each edge
inline constexpr std::uint64_t kMaxKeys = 512;

// A question that came to an edge.
struct ReceivedQuery {
  LiveQuery question;
  std::string problem;  // the reason why this program cannot answer it; empty: it can
  bool operator==(const ReceivedQuery&) const = default;
};

std::string serialize(std::span<const LiveQuery> questions);
// Unknown members beside `questions` are ignored. A question that a later version asks has a problem.
[[nodiscard]] Result<std::vector<ReceivedQuery>> parse_live_queries(std::string_view text);

}  // namespace meridian::live

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/live/line_sample.h"
#include "lib/live/top_keys.h"

// An edge's answer to one question of a node (question.h): `POST /v1/edges/self/answers/{id}`. Pure
// functions.
//
//   {"requests":230,"lines":[{"weight":3,"line":{"time":"...","status":502,...}}, ...]}
//   {"requests":48211,"top":[{"key":"shop.example/cart","count":1200}, ...]}
//   {"problem":"there is no filter 'country'; allowed: ..."}
//
// Lines are of the requests since the last answer. A top is of all since the edge was asked, so that an
// answer that was lost does no harm.
namespace meridian::live {

struct QueryResult {
  std::uint64_t requests = 0;  // that matched the filters
  std::vector<WeightedLogLine> lines = {};
  std::vector<KeyCount> top = {};
  std::string problem = {};  // the reason why the edge cannot answer; empty: it does
  bool operator==(const QueryResult&) const = default;
};

inline constexpr std::size_t kMaxAnswerBytes = std::size_t{1024} * 1024;
// A line as an edge sends it. In a longer one long texts are cut.
inline constexpr std::size_t kMaxLineBytes = std::size_t{2} * 1024;

std::string serialize(const QueryResult& answer);
// Unknown members are ignored. A line is one JSON object, written anew: whatever an edge sends, it stays one
// line.
[[nodiscard]] Result<QueryResult> parse_query_result(std::string_view text);

// Cuts the long texts of a line that is longer than kMostLineBytes.
std::string truncate_log_line(std::string json);

}  // namespace meridian::live

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/live/log_line_reservoir.h"
#include "lib/live/top_keys.h"

// An edge's result for one live query from a control node (live_query.h), sent with `POST
// /v1/edges/self/answers/{id}`. Pure functions.
//
//   {"requests":230,"lines":[{"weight":3,"line":{"time":"...","status":502,...}}, ...]}
//   {"requests":48211,"top":[{"key":"shop.example/cart","count":1200}, ...]}
//   {"problem":"there is no filter 'country'; allowed: ..."}
//
// `lines` covers the requests since the previous result. `top` is cumulative since the query started, so a
// lost result does no harm.
namespace meridian::live {

struct LiveQueryResult {
  std::uint64_t requests = 0;  // number of requests that matched the filters
  std::vector<WeightedLogLine> lines = {};
  std::vector<KeyCount> top = {};
  std::string problem = {};  // why the edge cannot run the query; empty on success
  bool operator==(const LiveQueryResult&) const = default;
};

inline constexpr std::size_t kMaxQueryResultBytes = std::size_t{1024} * 1024;
// Size limit of a log line sent by an edge. Long string values in a larger line are truncated.
inline constexpr std::size_t kMaxLineBytes = std::size_t{2} * 1024;

std::string serialize(const LiveQueryResult& answer);
// Parses a result, ignoring unknown members. Each log line is re-serialized as one JSON object, so an edge
// cannot inject line breaks.
[[nodiscard]] Result<LiveQueryResult> parse_query_result(std::string_view text);

// Truncates the long string values of a JSON log line that exceeds kMaxLineBytes.
std::string truncate_log_line(std::string json);

}  // namespace meridian::live

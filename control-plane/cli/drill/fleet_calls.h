#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"
#include "lib/wire/verdict.h"

// The calls of a drill to a control plane. Each function blocks until it is answered.
namespace meridian::drill {

// Sends a request to the API of a control plane, and blocks until it is answered. Errors: kInvalid: refused,
// so that nothing has changed; otherwise the outcome is unknown.
using ApiRequestFn = std::function<Result<wire::Json>(const std::string& method, const std::string& target,
                                                      const std::string& body)>;
// Opens the control plane of a login; "": that of the user.
using ApiClientFactory = std::function<Result<ApiRequestFn>(const std::string& login_file)>;

// A member of an answer as text; "" when it is missing.
std::string json_field_text(const wire::Json* json, std::string_view name);
// The items of a member; empty if it is missing.
std::span<const wire::Json> json_array_items(const wire::Json* json, std::string_view name);

// The state of a region, with the current votes.
[[nodiscard]] Result<wire::Verdict> fetch_region_verdict(const ApiRequestFn& call_api,
                                                         const std::string& region);

// All edges that the fleet has, with what they report.
[[nodiscard]] Result<std::vector<wire::Json>> fetch_edges(const ApiRequestFn& call_api);

// A region as the control plane sees it.
struct RegionView {
  std::string name;
  std::string state;             // "up", "ill", "dead", "unknown"
  std::string unreachable_from;  // one of the regions that cannot reach it, while others can
  std::uint64_t drain_seq = 0;   // the log's entry by which it drains; 0: it does not
  std::string drained_by;        // the author of that entry
  double requests_per_s = 0;     // that its edges report, as a mean of ten seconds
  double errors_per_s = 0;       // 5xx among them
  double hits_per_s = 0;         // answered by their caches
};
[[nodiscard]] Result<std::vector<RegionView>> fetch_region_views(const ApiRequestFn& call_api);

// The reason not to drain `region`, or not to continue: "ap is ill"; "": there is none. The region's own
// drain is not a reason.
std::string find_drain_hazard(const std::vector<RegionView>& views, std::string_view region);

// Drains a region for so long from now on, also if it drains already. Returns the log's entry.
[[nodiscard]] Result<std::uint64_t> start_or_extend_drain(const ApiRequestFn& call_api,
                                                          const std::string& region, std::int64_t for_ms);
// Ends the drain that hold_drain() has made, and leaves a later one of somebody else alone. `seq`: its last
// entry; kAnySeq: unknown.
inline constexpr std::uint64_t kAnySeq = UINT64_MAX;
[[nodiscard]] Result<void> end_drain(const ApiRequestFn& call_api, const std::string& region,
                                     std::uint64_t seq);

}  // namespace meridian::drill

#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"
#include "lib/wire/verdict.h"

// A drill's blocking calls to the control plane API.
namespace meridian::drill {

// Sends an API request to the control plane and blocks for the response. kInvalid means that it was rejected
// and changed nothing; after any other error the outcome is unknown.
using ApiRequestFn = std::function<Result<wire::Json>(const std::string& method, const std::string& target,
                                                      const std::string& body)>;
// Opens an API client with the credentials in `login_file`; "" means the user's default login.
using ApiClientFactory = std::function<Result<ApiRequestFn>(const std::string& login_file)>;

// Returns a JSON object's member as text, or "" if it is missing.
std::string json_field_text(const wire::Json* json, std::string_view name);
// Returns the items of a JSON array member, or an empty span if it is missing.
std::span<const wire::Json> json_array_items(const wire::Json* json, std::string_view name);

// Fetches a region's health state and current votes.
[[nodiscard]] Result<wire::RegionHealthVerdict> fetch_region_health_verdict(const ApiRequestFn& call_api,
                                                                            const std::string& region);

// Fetches the kinds of the fleet's open problems, sorted and without repetitions.
[[nodiscard]] Result<std::vector<std::string>> fetch_problem_kinds(const ApiRequestFn& call_api);

// Fetches a phrase for each region that does not serve its usual clients, such as "ap was ill".
[[nodiscard]] Result<std::vector<std::string>> fetch_unsettled_regions(const ApiRequestFn& call_api);

// Fetches all edges of the fleet, with their latest reports.
[[nodiscard]] Result<std::vector<wire::Json>> fetch_edges(const ApiRequestFn& call_api);

// A region's status as reported by the control plane: health, drain and traffic.
struct DrillRegionStatus {
  std::string name;
  std::string state;  // health state: "up", "ill", "dead" or "unknown"

  // Name of another region whose health probes cannot reach this region; "" if there is none.
  std::string unreachable_from;

  // Sequence number of the log entry that drains the region; 0 if it is not draining.
  std::uint64_t drain_seq = 0;
  std::string drained_by;     // user who started the drain
  double requests_per_s = 0;  // request rate reported by the region's edges, averaged over ten seconds
  double errors_per_s = 0;    // 5xx responses per second
  double hits_per_s = 0;      // cache hits per second
};
[[nodiscard]] Result<std::vector<DrillRegionStatus>> fetch_region_statuses(const ApiRequestFn& call_api);

// Returns why draining `region` is unsafe, such as "ap is ill", or "" if it is safe. The region's own drain
// does not count.
std::string why_drain_is_unsafe(const std::vector<DrillRegionStatus>& statuses, std::string_view region);

// Starts or extends a region's drain, to last `for_ms` from now. Returns the log entry's number.
[[nodiscard]] Result<std::uint64_t> start_or_extend_drain(const ApiRequestFn& call_api,
                                                          const std::string& region, std::int64_t for_ms);
// end_drain() ends the region's drain. `seq` is the log sequence number that start_or_extend_drain()
// returned. A drain with a higher number was started by someone else and is left in place.
//
// Pass kAnySeq if the number is unknown; any drain of the region is then ended.
inline constexpr std::uint64_t kAnySeq = UINT64_MAX;
[[nodiscard]] Result<void> end_drain(const ApiRequestFn& call_api, const std::string& region,
                                     std::uint64_t seq);

}  // namespace meridian::drill

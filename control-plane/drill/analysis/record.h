#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/drill/fault.h"

// The raw measurements of a drill, with one sample per client request.
namespace meridian::drill {

// How a simulated client resolves names and reuses connections.
enum class ClientKind : std::uint8_t {
  kNewConnection,  // resolves and opens a new connection for each request
  kKeepAlive,      // keeps connections alive, and resolves again only after one fails
  kStaleDns,       // keeps its first DNS answer forever, and opens a new connection for each request
};
inline constexpr std::array kClientKinds = {ClientKind::kNewConnection, ClientKind::kKeepAlive,
                                            ClientKind::kStaleDns};
std::string_view name_of(ClientKind kind);   // short name, such as "new"
std::string_view describe(ClientKind kind);  // description for reports, such as "new connections"

// The outcome of a request.
enum class RequestOutcome : std::uint8_t {
  kGood,
  kNoAddress,     // DNS returned no address
  kNoConnection,  // connecting or the TLS handshake failed
  kTimedOut,      // the request timed out
  kBroken,        // the connection closed before the response was complete
  kServerError,   // 5xx response
  kClientError,   // unexpected 4xx response
};
inline constexpr std::array kRequestOutcomes = {RequestOutcome::kGood,         RequestOutcome::kNoAddress,
                                                RequestOutcome::kNoConnection, RequestOutcome::kTimedOut,
                                                RequestOutcome::kBroken,       RequestOutcome::kServerError,
                                                RequestOutcome::kClientError};
std::string_view name_of(RequestOutcome end);  // name for reports, such as "no connection"

// A simulated client of a drill. A location can have several clients of one kind, which use different DNS
// resolvers.
struct SimulatedClient {
  std::size_t place = 0;
  ClientKind kind = ClientKind::kNewConnection;
  std::string resolver;  // kind of DNS resolver that the client uses
  bool is_ipv6 = false;
  // The fraction of the TTL for which this client keeps using its cached DNS answer after the name servers
  // change it. 0 means that it sees the change at once. 1, the worst case, means a full TTL later.
  double cache_phase = 0;
  std::int64_t min_ttl_ms = 0;  // the resolver caches answers at least this long, regardless of their TTL

  // The share of all users that are at this client's location, as a relative weight; see ClientLocation.
  std::uint64_t share = 1;

  bool honours_ttl() const { return kind != ClientKind::kStaleDns && min_ttl_ms == 0; }
};

inline constexpr std::int64_t kSecondUs = 1'000'000;
inline constexpr std::uint16_t kNoRegion = UINT16_MAX;

// The measurement of one request. Times are in microseconds since the drill began. Latency counts from the
// scheduled start, to avoid coordinated omission.
struct RequestSample {
  std::uint32_t client = 0;
  std::uint32_t latency_us = 0;
  std::int64_t planned_us = 0;
  std::uint16_t served_by = kNoRegion;  // region that served the response

  // Region that DNS directed this request to; kNoRegion if there was no lookup.
  std::uint16_t sent_to = kNoRegion;
  RequestOutcome outcome = RequestOutcome::kGood;
  bool is_hit = false;  // true for a cache hit

  // True if this sample duplicates another client's sample, because both shared one request.
  bool is_copy = false;
  bool is_stalled = false;  // true if the request failed while the machine paused the drill itself
  // For a request that ignores DNS, the position of its address in TrafficSettings::pinned_addresses, from 1.
  std::uint16_t pinned_address = 0;

  bool succeeded() const { return outcome == RequestOutcome::kGood; }
  std::int64_t ended_us() const { return planned_us + latency_us; }
};

// An origin's cumulative request count at one point in time.
struct OriginRequestCount {
  std::size_t origin = 0;  // index into DrillTopology::origins
  std::int64_t at_us = 0;
  std::uint64_t requests = 0;
};

// A region's load at one point in time, as reported by its edges and averaged over ten seconds.
struct RegionLoadSample {
  std::size_t region = 0;  // index into DrillTopology::regions
  std::int64_t at_us = 0;
  double requests_per_s = 0;
  double errors_per_s = 0;  // 5xx responses per second
  double hits_per_s = 0;    // cache hits per second
};

enum class DrillPhase : std::uint8_t { kBefore, kDuring, kAfter };
inline constexpr std::size_t kPhases = 3;

struct DrillMeasurements {
  Fault fault = Fault::kKill;
  std::string dimensions;  // of Fault::kNetwork
  std::vector<FurtherFault> further_faults;
  std::vector<std::size_t> further_regions;  // indexes of the other regions that have a fault
  std::vector<SimulatedClient> clients;
  std::int64_t interval_us = 1;  // time between two requests of one client
  std::size_t region = 0;        // index of the region with the fault
  std::vector<RequestSample> samples;
  std::size_t stalled_samples = 0;  // failures since the fault that `samples` lacks; see StallDetector
  std::vector<RequestSample> pinned_samples;  // requests that test which edges could serve a failing client
  std::vector<OriginRequestCount> origins;  // request counts of the origins, ordered by time for each origin

  // Load reports of the regions, ordered by time for each region; real fleets only.
  std::vector<RegionLoadSample> loads;
  // End of the warm-up. Requests scheduled earlier only fill the caches and are not counted.
  std::int64_t warm_us = 0;
  // Start and end of the fault; INT64_MAX if the drill stopped before that point.
  std::int64_t fault_us = INT64_MAX;
  std::int64_t heal_us = INT64_MAX;
  std::int64_t end_us = 0;

  // Returns a description that can follow the name of the region, such as "was killed".
  std::string describe_faults() const;

  // Returns a sample's phase. A request in flight when the fault began counts as during the fault.
  DrillPhase drill_phase_for_sample(const RequestSample& sample) const {
    if (sample.ended_us() < fault_us) return DrillPhase::kBefore;
    return sample.planned_us < heal_us ? DrillPhase::kDuring : DrillPhase::kAfter;
  }
};

}  // namespace meridian::drill

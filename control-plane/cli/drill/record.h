#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cli/drill/fault.h"

// The observations of a drill, with an entry for each request of its clients. Plain values.
namespace meridian::drill {

// How a client finds its way to the fleet.
enum class ClientKind : std::uint8_t {
  kNewConnection,  // asks DNS and opens a connection for each request
  kKeepAlive,      // keeps its connections, and asks DNS again when one has failed
  kStaleDns,       // keeps its first DNS answer for ever, and opens a connection for each request
};
inline constexpr std::array kClientKinds = {ClientKind::kNewConnection, ClientKind::kKeepAlive,
                                            ClientKind::kStaleDns};
std::string_view name_of(ClientKind kind);   // "new"
std::string_view describe(ClientKind kind);  // "new connections"

// How a request has ended.
enum class RequestOutcome : std::uint8_t {
  kGood,
  kNoAddress,     // DNS gave none
  kNoConnection,  // nobody accepted it
  kTimedOut,      // no answer in time
  kBroken,        // the connection ended before the answer was whole
  kServerError,   // 5xx
  kClientError,   // 4xx: the site does not know what was asked for
};
inline constexpr std::array kRequestOutcomes = {RequestOutcome::kGood,         RequestOutcome::kNoAddress,
                                                RequestOutcome::kNoConnection, RequestOutcome::kTimedOut,
                                                RequestOutcome::kBroken,       RequestOutcome::kServerError,
                                                RequestOutcome::kClientError};
std::string_view name_of(RequestOutcome end);  // "no connection"

// A simulated client. Clients of one place and kind that ask different DNS servers are different clients.
struct Client {
  std::size_t place = 0;
  ClientKind kind = ClientKind::kNewConnection;
  std::string resolver;  // the kind of DNS server that it asks
  bool is_ipv6 = false;
  // The share of its lifetime for which a DNS answer stays in the client's cache after the name servers have
  // replaced it. 0: the cache expires just then. 1: the cache was filled just before, the worst case.
  double cache_phase = 0;
  std::int64_t min_ttl_ms = 0;  // the resolver keeps answers at least this long, whatever their TTL
  std::uint64_t share = 1;      // of its place; see Place

  bool honours_ttl() const { return kind != ClientKind::kStaleDns && min_ttl_ms == 0; }
};

inline constexpr std::int64_t kSecondUs = 1'000'000;
inline constexpr std::uint16_t kNoRegion = UINT16_MAX;

// One request. Times are in microseconds since the drill began. Each request is planned for a moment, and its
// latency counts from there, so that one that had to wait does not look quick.
struct RequestSample {
  std::uint32_t client = 0;
  std::uint32_t latency_us = 0;
  std::int64_t planned_us = 0;
  std::uint16_t served_by = kNoRegion;  // the region that has answered
  std::uint16_t sent_to = kNoRegion;    // the region whose address DNS gave, if it was asked
  RequestOutcome outcome = RequestOutcome::kGood;
  bool is_hit = false;  // answered by a cache
  // The request was sent once for several clients, and another sample is the original.
  bool is_copy = false;

  bool succeeded() const { return outcome == RequestOutcome::kGood; }
  std::int64_t ended_us() const { return planned_us + latency_us; }
};

// How many requests an origin had got by some moment.
struct OriginCount {
  std::size_t origin = 0;  // place in World::origins
  std::int64_t at_us = 0;
  std::uint64_t requests = 0;
};

// The load on the edges of a region at some moment, as they report it: means of the last ten seconds.
struct RegionLoad {
  std::size_t region = 0;  // place in World::regions
  std::int64_t at_us = 0;
  double requests_per_s = 0;
  double errors_per_s = 0;  // 5xx
  double hits_per_s = 0;    // answered by caches
};

enum class Phase : std::uint8_t { kBefore, kDuring, kAfter };
inline constexpr std::size_t kPhases = 3;

struct DrillRecord {
  Fault fault = Fault::kKill;
  std::vector<Client> clients;
  std::int64_t interval_us = 1;  // between two requests of a client
  std::size_t region = 0;        // that the fault is in
  std::vector<RequestSample> samples;
  std::vector<OriginCount> origins;  // of each origin in the order of time
  std::vector<RegionLoad> loads;     // of each region in the order of time; only of real fleets
  // Requests that were planned before this only fill the caches, and count for nothing.
  std::int64_t warm_us = 0;
  // When the fault began and ended. INT64_MAX: that has not happened, because the drill was stopped before.
  std::int64_t fault_us = INT64_MAX;
  std::int64_t heal_us = INT64_MAX;
  std::int64_t end_us = 0;

  // A request that was running when the fault began counts as affected by it.
  Phase phase_of(const RequestSample& sample) const {
    if (sample.ended_us() < fault_us) return Phase::kBefore;
    return sample.planned_us < heal_us ? Phase::kDuring : Phase::kAfter;
  }
};

}  // namespace meridian::drill

#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/base/clock.h"
#include "lib/base/result.h"
#include "lib/http/http1.h"
#include "lib/http/message.h"
#include "lib/net/address_rules.h"
#include "lib/net/connect.h"
#include "lib/net/event_loop.h"
#include "lib/stats/cells.h"
#include "lib/stats/metrics.h"
#include "origin/upstream/target_counts.h"

// The client for origin servers: connection pools, balancing, retries within a budget, circuit breakers,
// limits. This code knows HTTP but not caching.
namespace meridian::upstream {

struct TargetOptions {
  std::string url;  // http://host[:port] or https://..., perhaps with a base path
  unsigned weight = 1;
  bool backup = false;  // used only when the other targets cannot be, or answer 502, 503 or 504
  // The most that the target gets from all programs together; see set_budget_share(). 0: no limit.
  unsigned requests_per_s = 0;
  unsigned connections = 0;
  http::HeadLimits limits = {};
};

// How the servers of a group are probed; the block `health_check` of a site.
struct HealthCheckOptions {
  std::string path = "/";
  std::string host = {};  // empty: the target's own
  unsigned status = 0;    // 0: any from 200 to 399
  std::string text = {};  // that the body must contain; empty: any body will do
  std::int64_t interval_ms = 5000;
  std::int64_t timeout_ms = 2000;
  unsigned fall = 3;   // failures in a row that take a server out
  unsigned rise = 2;   // successes in a row that bring it back
  unsigned rate = 10;  // probes per second at most, of all edges together
  // The probe is a call of gRPC's health protocol about this service, in place of `path`, `status` and
  // `text`.
  std::optional<std::string> grpc_service = {};
  bool operator==(const HealthCheckOptions&) const = default;
};

struct GroupOptions {
  std::string name;  // for metrics and errors
  std::vector<TargetOptions> targets = {};
  enum class Balance : std::uint8_t { kLeastOfTwo, kConsistentHash } balance = Balance::kLeastOfTwo;
  std::int64_t connect_timeout_ms = 3000;
  std::int64_t first_byte_timeout_ms = 30'000;
  std::int64_t between_bytes_timeout_ms = 30'000;
  std::int64_t total_timeout_ms = 0;  // 0: none
  unsigned retries = 2;               // per request
  // After which failures: kConnection, where no connection could be made, or it ended before any byte of an
  // answer; kAny, also after a timeout or a broken answer, when the target may have done all the work
  // already.
  enum class RetryOn : std::uint8_t { kConnection, kAny } retry_on = RetryOn::kConnection;
  double retry_budget = 0.2;           // retries as a share of requests, over ten seconds, at least three
  std::int64_t retry_backoff_ms = 25;  // doubled each time, with full jitter
  unsigned connections = 256;          // concurrent requests to each target, in all workers together
  unsigned queue = 1024;               // waiting for one of those; beyond: refused
  std::int64_t queue_timeout_ms = 5000;
  // A request's body of at most this announced size is whole before the request takes a slot. 0: none is
  // waited for.
  std::uint64_t max_buffered_body_bytes = 0;
  // The minimum rate of a body, in bytes per second. A request whose client moves less gives its slot up when
  // others wait for one. 0: none does.
  std::uint64_t slow_client_bytes = 0;
  unsigned idle_connections = 64;  // kept per worker and target
  std::int64_t idle_timeout_ms = 60'000;
  unsigned breaker_failures = 5;        // in a row: opens
  std::int64_t breaker_span_ms = 1000;  // if the first of them is at least so long ago
  std::int64_t breaker_open_ms = 5000;  // then half-open: one trial
  // If the breakers refuse all targets, one of them is asked nevertheless. Off: the request fails at once,
  // for callers that have another source.
  bool last_resort = true;
  double eject_error_rate = 0.5;  // passive ejection over ten seconds, with at least 20 requests
  std::int64_t eject_ms = 10'000;
  std::int64_t slow_start_ms = 0;    // until a target that is back gets its whole share again
  bool server_errors_count = false;  // 5xx answers count as failures for ejection (never for the breaker)
  TlsClientOptions tls = {};
  std::uint64_t tls_files = 0;  // differs when a file of `tls` has changed, as when a certificate was renewed
  std::shared_ptr<TlsClientContext> tls_context = {};  // instead of one made of `tls`
  std::string tls_server_name = {};                    // empty: the url's host
  // The addresses that may be used; checked for each connection, after the name has been resolved. nullptr:
  // all.
  std::shared_ptr<const OutboundAddressRules> allowed_addresses = {};
  SocketAddress source = {};        // to connect from; not valid: whatever the kernel chooses
  unsigned interim_responses = 32;  // 1xx that one answer may have before it
  // Over TLS the target chooses between HTTP/2 and HTTP/1.1; without TLS it must speak HTTP/2. Requests with
  // `upgrade` use HTTP/1.1 in any case. A `tls_context` must offer "h2" by itself.
  bool http2 = false;
  unsigned streams = 100;                                // on one connection
  std::uint64_t window_bytes = std::uint64_t{2} << 20U;  // of one response, at most
  std::int64_t grpc_idle_timeout_ms = 3'600'000;         // see Call; 0: none
  // Counts only where the group is made with a HealthBoard.
  std::optional<HealthCheckOptions> health_check = {};
};

// The state of a group that all workers share: counts of running requests, breakers, ejection, retry budget.
// Atomics inside.
class SharedGroup;
// `board`: where the health of servers is looked up, for groups with `health_check`; nullptr: none is probed.
class ServerHealthRegistry;
[[nodiscard]] Result<std::shared_ptr<SharedGroup>> make_shared_group(
    const GroupOptions& options, ServerHealthRegistry* health_registry = nullptr);

class AttemptTracer;         // origin/upstream/attempt_watcher.h
class PinnedConnectionPool;  // origin/upstream/pinned_pool.h

// A call of gRPC. Over HTTP/2 it may be silent in both directions for `grpc_idle_timeout_ms`, whatever the
// other timeouts say.
struct GrpcCall {
  // When the client stops waiting, by the time of the loop. The target is told how much time is left.
  std::optional<std::int64_t> deadline_ms = {};

  bool is_past_deadline(std::int64_t now_ms) const { return deadline_ms && now_ms >= *deadline_ms; }
};

struct Request {
  // Method, path and fields to send as they are; copied before return. Host, Connection, Expect and framing
  // are ours: such fields are left out.
  const http::RequestHead* head = nullptr;
  // Further field lines (see http::append_field), sent as they are; copied before return.
  std::string_view block;
  std::string_view authority;  // Host to send; empty: the target's own
  bool has_body = false;
  std::optional<std::uint64_t> body_length;  // none with has_body: chunked
  bool upgrade = false;                      // send Connection: upgrade and accept a 101
  std::uint64_t hash = 0;                    // for consistent hashing
  // Follows the attempts, and makes the traceparent that each of them sends. nullptr: nobody does.
  std::shared_ptr<AttemptTracer> watcher = {};
  std::string_view tier = "origin";  // the group's role for the caller, for the watcher; static text
  bool takes_trailers = false;       // over HTTP/2: send "te: trailers"
  std::optional<GrpcCall> call = {};
  // The same for all requests of one client's connection; 0: the connection has one request at a time.
  std::uint64_t client_connection = 0;
  // Connections of this client alone, used in place of the group's. nullptr: the request shares connections.
  std::shared_ptr<PinnedConnectionPool> pinned = {};
};

// How long the parts of an attempt have taken, in microseconds. 0: there was no such part.
struct PhaseDurations {
  std::int64_t wait_us = 0;        // for a slot, and for the target's budget
  std::int64_t connect_us = 0;     // name and TCP; all of a connection that failed
  std::int64_t tls_us = 0;         // the handshake
  std::int64_t first_byte_us = 0;  // from when the whole request could be sent to the first byte of an answer
};
// The histograms that the worker of a group keeps of them, by stats::OriginPhase.
using PhaseHistograms = std::array<stats::HistogramCells<stats::buckets::kPhaseDuration>,
                                   stats::LabelTraits<stats::OriginPhase>::kCount>;

// A failure that may lie in the network path to the targets.
enum class NetworkPathFault : std::uint8_t {
  kNone,
  kNoConnection,  // name resolution, TCP or TLS failed
  kNoResponse,    // the connection ended before any byte of a response
};

// Timing and place of one fetch, for logs and traces.
struct FetchInfo {
  std::string_view target;  // the url of the target that answered
  unsigned attempts = 0;
  bool reused = false;
  bool trial = false;    // a trial request: the target's breaker was open
  bool is_sent = false;  // a connection has taken the request
  // From on_error() on. Other than kNone only if no target has responded and the request may be repeated.
  NetworkPathFault fault = NetworkPathFault::kNone;
  bool has_untried = false;   // with `fault`: the retries have ended before all targets were tried
  std::int64_t began_us = 0;  // the last attempt, by the time of the loop
  PhaseDurations phases;      // of that attempt
};

// Receives the events of a fetch, on the loop that started it, never inside start(). After on_done(),
// on_error() or on_upgraded() nothing more comes. A handler may drop its Fetch inside any call.
class FetchHandler {
 public:
  // A 1xx other than 100 and 101.
  virtual void on_informational(const http::ResponseHead& head) = 0;
  // Views are valid for the call only. `length`: of the body, if it was announced. `no_body`: nothing will
  // follow but on_done().
  virtual void on_head(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool no_body) = 0;
  virtual void on_body(SharedBytes bytes) = 0;
  virtual void on_done(const http::FieldList& trailers) = 0;
  // After on_head() it means that the message broke off or broke its framing: the received data must not be
  // stored. By code and source: kUnavailable: every breaker is open, and there is no `last_resort`; kRefused
  // of kEdge: no slot (queue full, waited too long, or given up as the client was slow); kRefused of kOrigin:
  // the connection was refused; kTimeout: a deadline passed (of kClient: a call's own; of kEdge: a call was
  // silent for too long); kUnresolved; kTls; kClosed: the origin broke off; kInvalid of kOrigin: it broke
  // HTTP; kInvalid of kClient: the request's body was not as long as announced.
  virtual void on_error(const Error& error) = 0;
  virtual void on_request_writable() = 0;
  // After a 101 to a request with `upgrade`; `early` has the bytes that followed the head.
  virtual void on_upgraded(const http::ResponseHead& head, std::unique_ptr<Stream> stream,
                           SharedBytes early) = 0;
  // Called before a target is tried again after a PathFault. Returns true if the fetch should fail instead,
  // because the handler has another path. Must not drop the fetch.
  virtual bool has_alternative_path(const Error&) { return false; }

 protected:
  ~FetchHandler() = default;
};

// A running request; dropping it cancels.
class Fetch {
 public:
  virtual ~Fetch() = default;
  // The request's body, when it has one. `writable()` false: wait for on_request_writable() (bounded queue
  // inside). A request whose body has begun to flow is retried only if all of it is still held.
  virtual void send_body(std::string_view bytes) = 0;
  virtual void finish_body(std::string_view trailer_block = {}) = 0;
  virtual bool writable() const = 0;
  // Back-pressure on the response: between pause() and resume() no on_body() comes and the origin has to
  // wait; on_done() may come where nothing is left to be read. Slices of one response lie in blocks of 56 KiB
  // that live as long as any slice of them: keep few small ones for long.
  virtual void pause() = 0;
  virtual void resume() = 0;
  virtual const FetchInfo& info() const = 0;
};

// One worker's view of a group: its pools of idle connections. On one loop. May be dropped while fetches
// run, as when a new configuration replaces it: its idle connections close at once, and the fetches go on to
// their end and close theirs. The loop and the resolver outlive both. To change what workers share of a group
// (options, breakers), make a new SharedGroup; the old one lives as long as a group or a fetch holds it.
class UpstreamGroup {
 public:
  [[nodiscard]] static std::unique_ptr<UpstreamGroup> create(EventLoop& loop, Resolver& resolver,
                                                             std::shared_ptr<SharedGroup> shared);
  virtual ~UpstreamGroup() = default;
  // The handler must outlive the fetch or drop it.
  [[nodiscard]] virtual std::unique_ptr<Fetch> start(const Request& request, FetchHandler& handler) = 0;
  virtual const GroupOptions& options() const = 0;
  // Checks in the background whether any target accepts connections; see ConnectProber.
  virtual void probe() = 0;
  // From now on the parts of all attempts are counted here, also those of attempts that end early.
  virtual void set_phase_histograms(std::shared_ptr<PhaseHistograms> cells) = 0;
};

// The part of its targets' budgets that this program may use; all of it until this is called.
void set_budget_share(SharedGroup& shared, double share);

// Takes one retry from the group's budget, for code that continues a response that broke off. Returns false
// if the budget is used up.
bool try_consume_retry(SharedGroup& shared, std::int64_t now_ms);

// For /metrics and the admin API.
struct TargetState : TargetCounts {
  std::string url;
  unsigned running = 0;
  unsigned waiting = 0;
  enum class Breaker : std::uint8_t { kClosed, kOpen, kHalfOpen } breaker = Breaker::kClosed;
  bool ejected = false;
  double share = 1;  // of the requests that it would get if it had not been away; see slow_start_ms
  double max_requests_per_s = 0;                        // requests that this program may send; 0: no limit
  std::shared_ptr<const TargetCounters> counters = {};  // where its counts come from
  // By probes. kUnchecked: there are none. kUnknown: the first one has not ended yet.
  enum class Health : std::uint8_t { kUnchecked, kUnknown, kUp, kDown } health = Health::kUnchecked;
  std::string why_down = {};
  std::int64_t down_ms = 0;  // for how long
  std::uint64_t probes = 0, failed_probes = 0;
};
std::string_view name_of(TargetState::Health health);  // "unchecked", "unknown", "up", "down"
// `now_ms`: monotonic, by the clock of the workers' loops.
std::vector<TargetState> snapshot_targets(const SharedGroup& shared,
                                          std::int64_t now_ms = system_clock().mono_ms());

}  // namespace meridian::upstream

#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/recycled.h"
#include "origin/upstream/client_pace.h"
#include "origin/upstream/connection.h"
#include "origin/upstream/connector.h"
#include "origin/upstream/group_core.h"
#include "origin/upstream/outgoing.h"
#include "origin/upstream/phase_clock.h"
#include "origin/upstream/pinned_pool.h"
#include "origin/upstream/stall_watch.h"
#include "origin/upstream/watched_attempt.h"

namespace meridian::upstream {

// One request to the group: chooses a target, waits for a slot, gets a connection, runs the exchange, and
// tries again where that is safe. Owned by the code that started it; on one loop.
//
// The fetch tries again in these cases:
// - A connection that was idle closed before any byte of a response came: that is the race of keep-alive, no
// fault of the
//   target. At once, on a fresh connection, and counted neither as a retry nor as a failure - if the method
//   is idempotent and all of the request is still here, or if nothing of it was sent.
// - A connection of HTTP/2 ended before the origin took the request, as GOAWAY tells: the same, for any
//   method, a few times.
// - No connection could be made: nothing was sent, so any method may be tried again.
// - The connection ended before any byte of a response: if the method is idempotent and all of the request is
// still here.
// - With RetryOn::kAny, any other failure before the response's head, under the same conditions.
// - The origin has refused the stream of HTTP/2: any method, if all of the request is still here.
// The last four within `retries` and the group's budget, after a backoff, at another target if there is one.
// A target that could not be reached is no reason to spare the others: then the next one is asked without
// regard to the budget.
//
// In a group with backups, a safe request that a primary target answers with 502, 503 or 504 goes to another
// target, and at last to a backup.
//
// In a group with several targets, a request that stalls has its target probed. If the target is unreachable,
// the request goes to another one, provided that it is safe or has not been sent.
//
// A slow client holds no slot that others need: a small body is gathered before the request takes one, and a
// request whose client is slow in the middle of a body offers its slot to those who wait.
class RunningFetch final : public Fetch,
                           private ExchangeCallbacks,
                           private SlotWaiter,
                           private PreemptibleRequest,
                           public FreeListAllocated<RunningFetch> {
 public:
  RunningFetch(std::shared_ptr<WorkerGroupState> core, const Request& request, FetchHandler& handler);
  ~RunningFetch() override;
  RunningFetch(const RunningFetch&) = delete;
  RunningFetch& operator=(const RunningFetch&) = delete;

  void send_body(std::string_view bytes) override;
  void finish_body(std::string_view trailer_block) override;
  bool writable() const override { return is_buffering_body_ || outgoing_.writable(); }
  void pause() override;
  void resume() override;
  const FetchInfo& info() const override { return info_; }

 private:
  // ExchangeUser
  void on_header_lines_dropped(std::size_t count) override;
  void on_informational(const http::ResponseHead& head) override;
  void on_head(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool no_body) override;
  void on_body(SharedBytes bytes) override;
  void on_complete(const http::FieldList& trailers, bool reusable) override;
  void on_failed(ExchangeFailure failure) override;
  void on_protocol_switched(const http::ResponseHead& head, SharedBytes early) override;
  void on_request_progress() override;
  // SlotWaiter
  void on_slot_granted(ConcurrencySlot slot) override;
  // SlotHolder
  void on_slot_preempted() override;

  SharedTarget& target() { return core_->shared().target(choice_.target); }
  void begin_attempt();
  std::optional<TargetChoice> select_target();
  bool uses_http2();
  H2Pool& h2_pool() { return pinned_ ? pinned_->h2_pool(choice_.target) : core_->h2_pool(choice_.target); }
  std::unique_ptr<Connection> take_idle_connection() {
    return pinned_ ? pinned_->take_idle(choice_.target) : core_->take_idle_connection(choice_.target);
  }
  void wait_for_rate_limit();
  void acquire_slot();
  void reuse_or_connect(bool fresh_only);
  bool try_reuse_connection();
  void connect();
  void on_connected(Result<H2Pool::AcquiredTransport> granted);
  // nullptr: no exchange runs.
  ExchangeTransport* active_transport() const {
    return connection_ ? static_cast<ExchangeTransport*>(connection_.get()) : stream_.get();
  }
  bool should_resend_immediately(const ExchangeFailure& failure);
  void run_exchange();
  void begin_phase(stats::OriginPhase phase) { phase_.begin(phase, core_->loop().now_us()); }
  void end_phase() { phase_.end(core_->loop().now_us(), core_->phase_histograms()); }
  void on_timer();
  void start_slow_client_check();
  void leave_unreachable_target();
  void fail_on_grpc_deadline();
  void on_total_timeout();
  bool try_failover();
  void retry_or_fail(Error error, bool safe, NetworkPathFault fault);
  void schedule_retry();
  bool may_retry();
  void finish_attempt(AttemptOutcome outcome);
  void reject_request(Error error);
  void schedule_failure(Error error);
  void finish_with_error(Error error);
  Error annotate_error(Error error);

  const std::shared_ptr<WorkerGroupState> core_;
  const std::shared_ptr<PinnedConnectionPool> pinned_;
  FetchHandler& handler_;
  const ClientFetchQuota share_;
  FetchInfo info_;
  PhaseClock phase_{info_.phases};
  OutgoingRequest outgoing_;
  AttemptReporter watched_;
  const std::uint64_t hash_;
  const bool idempotent_;
  const http::Method method_;
  const bool is_head_request_;
  const bool upgrade_;
  const bool takes_trailers_;
  const std::optional<GrpcCall> call_;

  TargetChoice choice_;
  bool chosen_ = false;            // choice_ is held: its outcome has to be recorded
  bool last_unreachable_ = false;  // the last target could not be reached
  bool is_buffering_body_;         // the request's body, before any attempt
  bool awaits_budget_ = false;     // timer_ is armed for that
  bool head_delivered_ = false;    // on_head() was called
  bool has_failed_over_ = false;   // a response was dropped for another target's
  bool paused_ = false;
  bool sender_blocked_ = false;
  bool is_finished_ = false;
  unsigned retries_ = 0;
  unsigned missed_ = 0;  // connections that ended before they took the request
  int status_ = 0;
  std::vector<std::size_t> tried_;
  ConcurrencySlot slot_;
  SlotQueueTicket ticket_;
  std::int64_t wait_until_ms_ = 0;  // for a slot
  SlowClientDetector slow_client_;
  std::unique_ptr<Connector> connector_;
  std::unique_ptr<Operation> awaited_stream_;
  std::unique_ptr<Connection> connection_;  // one of these two carries the exchange
  std::unique_ptr<H2Stream> stream_;
  Timer timer_;  // of the budget, of the queue, of the backoff, or for looking at the client
  Timer total_;
  StallDetector stall_;
  DeferredCall failing_;
  std::optional<Error> failure_;
};

}  // namespace meridian::upstream

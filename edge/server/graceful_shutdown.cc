#include "edge/server/graceful_shutdown.h"

#include <algorithm>
#include <utility>

#include "lib/base/systemd.h"

namespace meridian::edge {
namespace {

// How long a replaced process still accepts requests on its keep-alive connections.
constexpr std::int64_t kUpgradeGraceMs = 5000;
// Running requests get this time after the wait for DNS, unless the stop would then exceed `drain_timeout` by
// more than kMaxOverrunMs. The shipped deployments allow 10 s beyond that timeout.
constexpr std::int64_t kMinDrainAfterDnsMs = 6000;
constexpr std::int64_t kMaxOverrunMs = kMinDrainAfterDnsMs + DnsWithdrawal::kVerdictMs;
constexpr std::int64_t kMinDrainMs = 500;
// New clients of the only edge wait while it drains, and one open stream uses the whole timeout.
constexpr std::int64_t kOnlyEdgeDrainMs = 3000;

}  // namespace

GracefulShutdown::GracefulShutdown(EventLoop& main_loop, const ActiveSites& sites, RouteAnnouncer& announcer,
                                   Listeners& listeners, WorkerPool& workers, TieredCache& cache,
                                   ClientWithdrawals withdrawals)
    : sites_(sites),
      announcer_(announcer),
      listeners_(listeners),
      workers_(workers),
      cache_(cache),
      withdrawals_(std::move(withdrawals)),
      timeout_(main_loop, [this] { on_timeout(); }) {}

void GracefulShutdown::begin(std::function<void()> done) {
  if (has_begun_.exchange(true)) return;
  done_ = std::move(done);
  if (!is_replaced_) {
    workers_.mark_shutting_down();
    stop_limit_ms_ =
        sites_.config().drain_timeout_ms + DnsWithdrawal::kVerdictMs + DnsWithdrawal::kMaxSuccessorWaitMs;
  }
  const bool must_move_clients = withdrawals_.dns != nullptr && !is_replaced_;
  pending_tasks_ = must_move_clients ? 4 : 2;
  announcer_.withdraw_gracefully([this] { on_withdrawn(); });
  if (must_move_clients) {
    const auto on_clients_moved = [this](std::int64_t waited_ms) {
      withdrawal_ms_ = std::max(withdrawal_ms_, waited_ms);
      on_withdrawn();
    };
    withdrawals_.dns->begin(sites_.config().dns_ttl_ms, sites_.config().drain_timeout_ms, on_clients_moved);
    withdrawals_.balancer->begin(sites_.config().drain_timeout_ms, on_clients_moved);
  }
  on_withdrawn();
}

void GracefulShutdown::on_withdrawn() {
  if (--pending_tasks_ == 0) close_listeners();
}

void GracefulShutdown::close_listeners() {
  const config::EdgeConfig& config = sites_.config();
  cache_.stop_opening_ssd();
  const bool must_clients_wait = config.is_only_edge && !is_replaced_;
  if (must_clients_wait) {
    for (const ListenSocket* socket : listeners_.sockets()) store_descriptor_in_systemd(socket->fd());
  }
  const std::int64_t left_ms = config.drain_timeout_ms - withdrawal_ms_;
  const std::int64_t timeout_ms = std::min<std::int64_t>(
      must_clients_wait ? kOnlyEdgeDrainMs : config.drain_timeout_ms,
      std::max(left_ms, std::clamp(left_ms + kMaxOverrunMs, kMinDrainMs, kMinDrainAfterDnsMs)));
  timeout_.arm(timeout_ms);
  // After an upgrade, keep serving keep-alive connections for a grace period. Load balancers do not know of
  // the upgrade and keep using them, and some do not retry a request that is lost when such a connection
  // closes.
  const std::int64_t grace_ms =
      is_replaced_ ? std::min<std::int64_t>(kUpgradeGraceMs, config.drain_timeout_ms / 4) : 0;
  pending_tasks_ = 2;
  // Hand the listeners to the workers. Unless systemd has copies, their sockets close when the last worker
  // releases them, so that new clients are refused instead of waiting in the backlog.
  workers_.drain(listeners_.take_all_listeners(), grace_ms, timeout_ms, [this] { on_task_done(); });
  cache_.flush_to_ssd(ram_to_ssd_flush_timeout_ms(timeout_ms), [this] { on_task_done(); });
}

void GracefulShutdown::on_task_done() {
  if (--pending_tasks_ > 0) return;
  timeout_.cancel();
  finish();
}

void GracefulShutdown::on_timeout() {
  workers_.abort_drain();
  finish();
}

void GracefulShutdown::finish() {
  if (done_) std::exchange(done_, nullptr)();
}

}  // namespace meridian::edge

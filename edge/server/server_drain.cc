#include <algorithm>
#include <memory>
#include <utility>

#include "edge/server/server.h"

// The end of the server, as far as clients notice it.
namespace meridian::edge {
namespace {

// How long a process that was replaced answers on connections that clients have kept.
constexpr std::int64_t kUpgradePatienceMs = 5000;

}  // namespace

void Server::leave_clients(std::function<void()> done) {
  const auto listening = std::make_shared<std::size_t>(threads_.size());
  const auto left = std::make_shared<std::function<void()>>(std::move(done));
  for (Thread& thread : threads_) {
    thread.loop->post([this, &thread, listening, left] {
      thread.worker->stop_listening();
      main_loop_.post([listening, left] {
        if (--*listening == 0) (*left)();
      });
    });
  }
}

void Server::drain(std::function<void()> done) {
  if (draining_) return;
  draining_ = true;
  drained_ = std::move(done);
  announcer_.retreat([this] { stop_accepting(); });
}

void Server::stop_accepting() {
  if (ssd_) ssd_->stop();
  undrained_ = threads_.size();
  force_cut_.arm(config().drain_timeout_ms);
  // The sockets close once every worker has let go of them: whoever comes then is refused instead of waiting
  // for nobody.
  const Listeners::Set retired = listeners_->give_up();
  // In an upgrade nobody has told load balancers to go elsewhere. They send requests on the connections that
  // they keep, and not every one sends a lost request again.
  const std::int64_t patience_ms =
      is_replaced_ ? std::min<std::int64_t>(kUpgradePatienceMs, config().drain_timeout_ms / 4) : 0;
  for (Thread& thread : threads_) {
    thread.loop->post([this, &thread, retired, patience_ms] {
      thread.worker->drain(patience_ms, [this] { main_loop_.post([this] { end_part_of_drain(); }); });
    });
  }
  // Otherwise another process has the tier, and what memory held.
  if (copier_ && handover_->is_ours()) copy_to_ssd();
}

void Server::end_part_of_drain() {
  if (--undrained_ > 0) return;
  force_cut_.cancel();
  if (drained_) std::exchange(drained_, nullptr)();
}

// Memory goes with the process. Some of the time is for the disk to write what it has taken.
void Server::copy_to_ssd() {
  ++undrained_;
  copier_->drain(most_copy_ms(), [this] {
    const SsdCopier::Counts& counts = copier_->counts(CopyTime::kDrain);
    say_("cache.ssd: " + std::to_string(counts.written) + " objects were copied from memory, and " +
         std::to_string(counts.left) + " were left");
    end_part_of_drain();
  });
}

void Server::cut() {
  for (Thread& thread : threads_) thread.loop->post([&thread] { thread.worker->cut(); });
  if (drained_) std::exchange(drained_, nullptr)();
}

}  // namespace meridian::edge

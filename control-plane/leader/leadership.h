#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "control-plane/cluster/cluster_log.h"
#include "lib/net/blocking_thread.h"

namespace meridian::control {

// Tries to hold the store's lease, and writes each change of the leader to the log. The leader's own entries
// carry its epoch, and the store refuses them once there is a later epoch. That keeps two leaders apart, and
// no clock does. A leader that cannot renew its lease in time steps down by itself.
//
// The leader also compacts the log: a window of entries stays, and a base replaces the older ones. The
// leader's other duties ask this class whether the node leads: RolloutController, AuthorityKeeper and
// Bootstrap. On the log's loop; owns neither log nor store.
class LeaderElection final : private LogObserver {
 public:
  struct Options {
    BlockingThread* thread = nullptr;  // for long computations; nullptr: on the loop
    std::function<void(const std::string&)> on_compaction_error =
        nullptr;  // called with the reason when compaction fails
  };
  // How much of the log stays when it is compacted, whichever is less. While the leader does not change, the
  // log has between this and twice as much.
  struct RetentionWindow {
    std::uint64_t entries = 100'000;
    std::uint64_t bytes = std::uint64_t{128} * 1024 * 1024;  // of their payloads
  };
  LeaderElection(EventLoop& loop, LogStore& store, ClusterLog& log, const RetentionWindow& window,
                 Options options);
  LeaderElection(EventLoop& loop, LogStore& store, ClusterLog& log, std::uint64_t entries)
      : LeaderElection(loop, store, log, RetentionWindow{.entries = entries}, Options()) {}
  ~LeaderElection();
  LeaderElection(const LeaderElection&) = delete;
  LeaderElection& operator=(const LeaderElection&) = delete;

  void start();
  // Gives the lease back, so that another node need not wait until it expires. Calls `done` once.
  void resign(std::function<void()> done);

  bool is_leader() const { return lease_.has_value(); }
  // Whether the log accepts leader-only entries from this node, as far as this node knows.
  bool may_write() const { return is_leader() && log_.is_current() && log_.state()->epoch() == epoch(); }
  // 0 while another node leads.
  std::uint64_t epoch() const { return lease_ ? lease_->epoch : 0; }
  std::uint64_t compactions() const { return compactions_; }
  std::uint64_t failed_compactions() const { return failed_compactions_; }
  std::uint64_t term_count() const { return term_count_; }  // how often this node became the leader

 private:
  void try_acquire_lease();
  void on_lease(Result<Lease> lease);
  void announce_leadership();
  void renew_lease();
  void step_down();
  void on_timer();

  void on_entries(const std::shared_ptr<const ClusterState>& state,
                  std::span<const LogEntry> entries) override;
  void on_reset(const std::shared_ptr<const ClusterState>& state) override;
  void compact_log();
  void on_compacted(const Result<void>& done);

  EventLoop& loop_;
  LogStore& store_;
  ClusterLog& log_;
  const RetentionWindow window_;
  const Options options_;
  std::optional<Lease> lease_;
  std::int64_t renewed_ms_ = 0;  // when the last successful keep() was sent
  bool resigned_ = false;
  bool announced_ = false;  // the log says that this node leads
  bool announcing_ = false;
  std::uint64_t term_count_ = 0;
  std::uint64_t compactions_ = 0;
  std::uint64_t failed_compactions_ = 0;
  std::int64_t retry_ms_ = 0;  // 0: the last compaction worked
  bool compacting_ = false;
  std::shared_ptr<const ClusterState> pending_snapshot_;  // the next base of the log; nullptr: it is stored
  std::shared_ptr<const ClusterState> checkpoint_;        // the base after that
  std::uint64_t bytes_ = 0;                               // of the payloads behind the checkpoint
  Timer timer_;
  Timer retry_;  // a compaction has failed
};

}  // namespace meridian::control

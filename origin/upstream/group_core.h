#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lib/net/descriptors.h"
#include "origin/upstream/balance.h"
#include "origin/upstream/connection_share.h"
#include "origin/upstream/h2_pool.h"
#include "origin/upstream/idle_pool.h"
#include "origin/upstream/read_blocks.h"
#include "origin/upstream/shared_group.h"
#include "origin/upstream/target_prober.h"

namespace meridian::upstream {

// A chosen target, which its breaker allows.
struct TargetChoice {
  std::size_t target = 0;
  CircuitBreaker::Admission pass = CircuitBreaker::Admission::kNormal;
};

// One worker's part of a group: idle connections, and memory that fetches reuse. Held by the Group and by
// each running fetch, so that fetches outlive a group that was replaced. On one loop.
class WorkerGroupState {
 public:
  WorkerGroupState(EventLoop& loop, Resolver& resolver, std::shared_ptr<SharedGroup> shared);

  EventLoop& loop() { return loop_; }
  Resolver& resolver() { return resolver_; }
  SharedGroup& shared() { return *shared_; }
  const GroupOptions& options() const { return shared_->options(); }
  ReadBufferPool& read_buffers() { return blocks_; }
  Random& random() { return random_; }
  ClientFetchQuota::Counts& client_fetch_counts() { return client_fetch_counts_; }

  // A request's inputs to the choice of its target.
  struct SelectionInput {
    std::uint64_t hash = 0;         // for consistent hashing
    std::uint64_t path = 0;         // see SharedGroup::judges_path()
    bool last_unreachable = false;  // the last target that was tried cannot be reached
  };
  // Chooses a target for a request, and avoids those in `tried` if possible. The order is: healthy primary
  // targets, healthy backups, any target that its breaker allows, and as a last resort any target. Healthy
  // ones that were away until lately take part in some choices only (SharedTarget::share()). Targets that
  // probes find down are left out, unless all are. Returns nothing only in a group without `last_resort`, if
  // there is no such target.
  std::optional<TargetChoice> choose_target(const SelectionInput& input,
                                            const std::vector<std::size_t>& tried);

  // Whether there is a target to choose besides `tried` and `current`.
  bool has_untried_target(const std::vector<std::size_t>& tried, std::size_t current) const;
  // The same, but the target must be neither down, nor ejected, nor behind an open breaker.
  bool has_healthy_untried_target(const std::vector<std::size_t>& tried, std::size_t current) const;
  // Checks in the background whether packets reach the target; see TargetProber.
  void probe(std::size_t target);

  std::unique_ptr<Connection> take_idle_connection(std::size_t target) { return pools_[target]->take(); }
  // Keeps a connection whose response is complete, or closes it: also when descriptors run short.
  void return_to_pool(std::size_t target, std::unique_ptr<Connection> connection);
  // Returns false if the group is closed or descriptors run short.
  bool may_pool_connection(Connection& connection) const;
  // Only for a group with `http2`.
  std::unique_ptr<H2Pool> make_h2_pool(std::size_t target);
  H2Pool& h2_pool(std::size_t target) { return *h2_pools_[target]; }
  // Call this when the group is destroyed. Closes the idle connections now, and the others after their
  // exchange.
  void close();

  void set_phase_histograms(std::shared_ptr<PhaseHistograms> cells) { phase_histograms_ = std::move(cells); }
  PhaseHistograms* phase_histograms() const { return phase_histograms_.get(); }  // nullptr: nobody counts

  std::string acquire_head_buffer();
  void recycle_head_buffer(std::string memory);

 private:
  enum class Rank : std::uint8_t { kPrimary, kBackup };
  // kFull: healthy, and within its share in this choice.
  enum class Health : std::uint8_t { kFull, kHealthy, kBreakerOnly, kAny };
  void add_candidates(Rank rank, Health health, const std::vector<std::size_t>& tried,
                      std::uint64_t path = 0);
  void collect_best_candidates(const std::vector<std::size_t>& tried, std::uint64_t path);
  void collect_any_candidates(const std::vector<std::size_t>& tried);
  bool passes_slow_start(const SharedTarget& target);
  std::size_t pick_candidate(std::uint64_t hash);
  std::optional<TargetChoice> choose_single_target();
  void handle_unreachable();

  EventLoop& loop_;
  Resolver& resolver_;
  const std::shared_ptr<SharedGroup> shared_;
  ReadBufferPool blocks_;
  ClientFetchQuota::Counts client_fetch_counts_;
  std::vector<std::unique_ptr<IdleConnectionPool>> pools_;  // by target
  std::vector<std::unique_ptr<H2Pool>> h2_pools_;           // the same; empty without `http2`
  std::vector<std::unique_ptr<TargetProber>> probers_;      // by target; made on first use
  std::unique_ptr<BalancePolicy> balance_;
  Random random_;
  std::vector<BalanceCandidate> candidates_;  // memory for choose()
  bool skips_down_targets_ = true;            // in the choice that is being made
  std::uint64_t hash_ = 0;                    // of the request that it is made for
  double draw_ = -1;                          // in [0, 1), for shares; negative: not drawn yet
  std::shared_ptr<PhaseHistograms> phase_histograms_;
  std::vector<std::string> spare_head_buffers_;
  const int max_idle_fd_ = descriptor_limit() / 8 * 7;
  bool closed_ = false;
};

}  // namespace meridian::upstream

#include "origin/upstream/per_worker_upstream_state.h"

#include <algorithm>

#include "origin/upstream/fetch/fetch_client.h"

namespace meridian::upstream {
namespace {

// Limits on the number and size of spare request head buffers kept for reuse.
constexpr std::size_t kHeadMemoryMax = 64;
constexpr std::size_t kHeadMemoryBytes = 16 * 1024;

}  // namespace

PerWorkerUpstreamState::PerWorkerUpstreamState(EventLoop& loop, Resolver& resolver,
                                               std::shared_ptr<SharedUpstreamGroup> shared,
                                               stats::ThreadCounters* counters)
    : loop_(loop),
      resolver_(resolver),
      shared_(std::move(shared)),
      counters_(counters),
      balance_(make_balance_policy(shared_->options().balance)),
      random_(static_cast<std::uint64_t>(loop.clock().mono_ns()) + shared_->add_worker()) {
  for (std::size_t i = 0; i < shared_->target_count(); ++i) {
    pools_.push_back(std::make_unique<IdleConnectionPool>(options().idle_timeout_ms));
    if (options().http2) h2_pools_.push_back(make_h2_pool(i));
  }
}

std::unique_ptr<H2Pool> PerWorkerUpstreamState::make_h2_pool(std::size_t target) {
  const H2Connection::Context setting{loop_, blocks_, options(), shared_->target(target)};
  return std::make_unique<H2Pool>(setting, resolver_, shared_->tls_context());
}

void PerWorkerUpstreamState::collect_eligible_targets(Rank rank, Health health,
                                                      const std::vector<std::size_t>& tried,
                                                      std::uint64_t path) {
  const std::int64_t now_ms = loop_.now_ms();
  const auto is_eligible = [&](SharedTargetState& target) {
    // A lossy path still delivers some responses, so it ranks with the ejected targets.
    const bool is_fallback = (health == Health::kBreakerOnly && target.packet_loss().is_lossy()) ||
                             (health == Health::kReachable && !target.has_broken_path());
    if (skips_down_targets_ && target.is_down() && !is_fallback) return false;
    if (skips_buckets_ && target.options().bucket) return false;
    if (client_ != nullptr && client_->has_session_at(target.consistent_hash_seed()) &&
        target.keeps_sessions(now_ms))
      return true;
    if (path != 0 && target.failing_path_tracker().should_avoid_path(path, now_ms)) return false;
    if (health >= Health::kAny) return true;
    if (health == Health::kBreakerOnly) return target.is_allowed_by_breaker(now_ms);
    if (target.options().weight == 0) return false;
    if (health == Health::kFull && target.reachability().is_flapping(now_ms)) return false;
    return target.is_usable(now_ms) && (health == Health::kHealthy || is_admitted_by_slow_start(target));
  };
  for (std::size_t i = 0; i < shared_->target_count(); ++i) {
    SharedTargetState& target = shared_->target(i);
    if (target.options().backup != (rank == Rank::kBackup)) continue;
    if (std::find(tried.begin(), tried.end(), i) != tried.end()) continue;
    if (!is_eligible(target)) continue;
    candidates_.push_back({i, std::max(target.options().weight, 1U),
                           target.concurrency_limiter().running_request_count(),
                           target.consistent_hash_seed()});
  }
}

// Returns true if slow start lets the target have this request: the random number `draw_` must be below the
// target's traffic share. One number is drawn per selection, so that several recovering targets together do
// not exceed that share. With consistent hashing, the number is derived from the request's hash.
bool PerWorkerUpstreamState::is_admitted_by_slow_start(const SharedTargetState& target) {
  const double share = target.slow_start_traffic_share(loop_.now_ms());
  if (share >= 1) return true;
  if (draw_ < 0) {
    const bool is_by_key = options().balance == UpstreamGroupOptions::Balance::kConsistentHash;
    const std::uint64_t bits = is_by_key ? SplitMix64Rng(hash_).next() : random_.next();
    draw_ = static_cast<double>(bits >> 11U) * 0x1.0p-53;
  }
  return draw_ < share;
}

void PerWorkerUpstreamState::collect_best_candidates(const std::vector<std::size_t>& tried,
                                                     std::uint64_t path) {
  candidates_.clear();
  collect_eligible_targets(Rank::kPrimary, Health::kFull, tried, path);
  if (candidates_.empty()) collect_eligible_targets(Rank::kBackup, Health::kHealthy, tried, path);
  if (candidates_.empty()) collect_eligible_targets(Rank::kPrimary, Health::kHealthy, tried, path);
  // Fall back to ejected targets. Ejection is only an estimate from error rates, so it must not by itself
  // make a request fail.
  if (candidates_.empty()) collect_eligible_targets(Rank::kPrimary, Health::kBreakerOnly, tried);
  if (candidates_.empty()) collect_eligible_targets(Rank::kBackup, Health::kBreakerOnly, tried);
}

void PerWorkerUpstreamState::collect_last_resort_targets(const std::vector<std::size_t>& tried) {
  candidates_.clear();
  collect_eligible_targets(Rank::kPrimary, Health::kAny, tried);
  if (candidates_.empty()) collect_eligible_targets(Rank::kBackup, Health::kAny, tried);
}

// Returns the index of the selected entry in `candidates_`, which must not be empty.
std::size_t PerWorkerUpstreamState::pick_candidate(std::uint64_t hash) {
  if (candidates_.size() == 1) return 0;
  for (std::size_t i = 0; client_ != nullptr && i < candidates_.size(); ++i) {
    if (client_->has_session_at(candidates_[i].seed)) return i;
  }
  return balance_->pick(candidates_, hash, random_.next());
}

// Like pick_candidate(), but passes over targets at which the request's class fails. It passes over two at
// most, so that the failure of most targets cannot overload the rest.
std::size_t PerWorkerUpstreamState::pick_candidate_for_class(const SelectionInput& input,
                                                             const std::vector<std::size_t>& tried) {
  constexpr std::size_t kMaxPicks = 3;
  std::size_t at = pick_candidate(input.hash);
  RequestClassBreakers& breakers = shared_->target_breakers();
  if (input.request_class == nullptr || !breakers.has_failures() ||
      (client_ != nullptr && client_->has_session_at(candidates_[at].seed)))
    return at;
  for (std::size_t pick = 0; pick < std::min(candidates_.size(), kMaxPicks); ++pick) {
    if (pick > 0)
      at = pick + balance_->pick(std::span(candidates_).subspan(pick), input.hash, random_.next());
    std::swap(candidates_[pick], candidates_[at]);
    if (breakers.try_admit(*input.request_class, candidates_[pick].index, loop_.now_ms())) return pick;
  }
  // Backups stand in only for all primaries. They get no writes while those serve all reads, so that a bug in
  // one form cannot split the data between two databases.
  const std::size_t primaries = candidates_.size(), first = candidates_.front().index;
  if (shared_->target(first).options().backup ||
      shared_->has_unaffected_primary(*input.request_class, loop_.now_ms()))
    return 0;
  collect_eligible_targets(Rank::kBackup, Health::kHealthy, tried, input.path);
  for (at = primaries; at < candidates_.size(); ++at) {
    if (!input.request_class->is_read() && !breakers.diverts_reads(first, candidates_[at].index)) continue;
    if (breakers.try_admit(*input.request_class, candidates_[at].index, loop_.now_ms())) return at;
  }
  candidates_.resize(primaries);
  return 0;
}

std::optional<TargetChoice> PerWorkerUpstreamState::choose_single_target(bool ignores_breaker) {
  const CircuitBreaker::Admission pass = shared_->target(0).breaker().try_admit(loop_.now_ms());
  if (pass != CircuitBreaker::Admission::kRefused) return TargetChoice{0, pass};
  if (!ignores_breaker) return std::nullopt;
  return TargetChoice{0, CircuitBreaker::Admission::kLastResort};
}

std::optional<TargetChoice> PerWorkerUpstreamState::choose_target(const SelectionInput& input,
                                                                  const std::vector<std::size_t>& tried) {
  // A ping is to find the end of an outage, so an open breaker must not delay it.
  const bool is_ping = input.connection == UpstreamRequest::Connection::kLongestIdle;
  if (shared_->target_count() == 1) return choose_single_target(is_ping || options().last_resort);
  handle_unreachable_targets();
  skips_down_targets_ = true;
  skips_buckets_ = input.avoids_buckets;
  hash_ = input.hash;
  client_ = input.client;
  draw_ = -1;
  collect_best_candidates(tried, input.path);
  if (candidates_.empty() && shared_->are_all_targets_down()) {
    skips_down_targets_ = false;
    collect_best_candidates(tried, input.path);
  }
  if (candidates_.empty() && input.last_unreachable && options().last_resort) {
    // The last attempt could not reach its target. Before retrying that target, try an untried one even if
    // its circuit breaker is open or its health check has failed, because it may have recovered.
    collect_last_resort_targets(tried);
    if (candidates_.empty()) collect_eligible_targets(Rank::kPrimary, Health::kReachable, tried);
    if (!candidates_.empty())
      return TargetChoice{candidates_[pick_candidate(input.hash)].index,
                          CircuitBreaker::Admission::kLastResort};
  }
  if (candidates_.empty() && !tried.empty()) collect_best_candidates({}, input.path);
  while (!candidates_.empty()) {
    const std::size_t usual_candidates = candidates_.size();
    const std::size_t at = pick_candidate_for_class(input, tried);
    const std::size_t index = candidates_[at].index;
    const CircuitBreaker::Admission pass = shared_->target(index).breaker().try_admit(loop_.now_ms());
    if (pass != CircuitBreaker::Admission::kRefused) return TargetChoice{index, pass, at >= usual_candidates};
    if (client_ != nullptr && client_->has_session_at(candidates_[at].seed))
      return TargetChoice{index, CircuitBreaker::Admission::kLastResort};
    // Drop this candidate: another worker has just claimed its circuit breaker's half-open trial.
    candidates_.erase(candidates_.begin() + static_cast<std::ptrdiff_t>(at));
  }
  if (!options().last_resort) return std::nullopt;
  // As a last resort, ignore the circuit breakers. One failing URL can open a target's breaker for all URLs,
  // so open breakers must not leave a request without any target.
  collect_last_resort_targets(tried);
  if (candidates_.empty()) collect_last_resort_targets({});
  if (candidates_.empty()) {
    // There is no candidate only if the last healthy target went down during this call, or is a skipped
    // bucket. Repeat the search, including targets that are down.
    skips_down_targets_ = false;
    collect_last_resort_targets({});
  }
  return TargetChoice{candidates_[pick_candidate(input.hash)].index, CircuitBreaker::Admission::kLastResort};
}

bool PerWorkerUpstreamState::has_untried_target(const std::vector<std::size_t>& tried,
                                                std::size_t current) const {
  const bool is_all_down = shared_->are_all_targets_down();
  for (std::size_t i = 0; i < shared_->target_count(); ++i) {
    const bool is_tried = i == current || std::find(tried.begin(), tried.end(), i) != tried.end();
    const SharedTargetState& target = shared_->target(i);
    const bool is_excluded = target.options().backup ? target.is_down() : target.has_broken_path();
    if (!is_tried && (is_all_down || !is_excluded)) return true;
  }
  return false;
}

bool PerWorkerUpstreamState::has_healthy_untried_target(const std::vector<std::size_t>& tried,
                                                        std::size_t current) const {
  for (std::size_t i = 0; i < shared_->target_count(); ++i) {
    if (i == current || std::find(tried.begin(), tried.end(), i) != tried.end()) continue;
    if (!shared_->target(i).is_down() && shared_->target(i).is_usable(loop_.now_ms())) return true;
  }
  return false;
}

void PerWorkerUpstreamState::probe_target(std::size_t target) {
  if (closed_) return;
  probers_.resize(shared_->target_count());
  std::unique_ptr<TcpReachabilityProber>& prober = probers_[target];
  if (!prober)
    prober = std::make_unique<TcpReachabilityProber>(loop_, resolver_, shared_->target(target), options());
  prober->start();
}

void PerWorkerUpstreamState::record_slow_attempt(std::size_t target) {
  SharedTargetState& state = shared_->target(target);
  if (closed_ || !state.url().socket_path.empty() || !state.packet_loss().record_slow_attempt(loop_.now_ms()))
    return;
  loss_probers_.resize(shared_->target_count());
  loss_probers_[target] = std::make_unique<PacketLossProber>(loop_, resolver_, state, options());
}

// Closes the idle connections to unreachable targets, because they may not survive the outage. Also starts
// probing each such target unless a worker already does. Probing stops when the probing worker closes its
// group.
void PerWorkerUpstreamState::handle_unreachable_targets() {
  for (std::size_t i = 0; i < shared_->target_count(); ++i) {
    if (!shared_->target(i).reachability().is_unreachable()) continue;
    pools_[i]->clear();
    probe_target(i);
  }
}

void PerWorkerUpstreamState::return_to_pool(std::size_t target,
                                            std::unique_ptr<Http1OriginConnection> connection) {
  if (!may_pool_connection(*connection) || connection->stream().should_retire()) return;
  if (shared_->target(target).distance().is_distant() && try_share_connection(target, *connection)) return;
  pools_[target]->put(std::move(connection), shared_->idle_connections_per_worker());
}

bool PerWorkerUpstreamState::try_share_connection(std::size_t target, Http1OriginConnection& connection) {
  SharedConnectionPool& pool = shared_->target(target).shared_pool();
  if (!pool.is_open() && options().keeps_spare_connections) {
    keepers_.resize(shared_->target_count());
    if (!keepers_[target])
      keepers_[target] = std::make_unique<SpareConnectionKeeper>(loop_, resolver_, *shared_, target);
    keepers_[target]->start();
  }
  if (pool.is_full()) return false;
  pool.put(connection.release_stream(), SharedConnectionPool::Kind::kUsed, loop_.now_ms(),
           pools_[target]->idle_timeout_ms(connection));
  return true;
}

std::unique_ptr<Http1OriginConnection> PerWorkerUpstreamState::take_distant_connection(
    std::size_t target, UpstreamRequest::Connection wanted) {
  using enum UpstreamRequest::Connection;
  using enum SharedConnectionPool::Order;
  if (wanted == kNew) return nullptr;
  SharedTargetState& state = shared_->target(target);
  pools_[target]->set_generation(state.shared_pool().generation());
  std::unique_ptr<Stream> stream =
      state.shared_pool().take(loop_, resolver_, wanted == kLongestIdle ? kOldest : kWarmest);
  if (!stream) return pools_[target]->pop_idle_connection();
  return std::make_unique<Http1OriginConnection>(loop_, blocks_, std::move(stream), state.options().limits);
}

bool PerWorkerUpstreamState::may_pool_connection(Http1OriginConnection& connection) const {
  return !closed_ && connection.stream().fd() <= max_idle_fd_;
}

void PerWorkerUpstreamState::stop_pooling_and_probing() {
  if (!std::exchange(closed_, true)) shared_->remove_worker();
  probers_.clear();
  loss_probers_.clear();
  keepers_.clear();
  for (auto& pool : pools_) pool->clear();
  for (auto& pool : h2_pools_) pool->close();
}

std::string PerWorkerUpstreamState::acquire_head_buffer() {
  if (spare_head_buffers_.empty()) return {};
  std::string memory = std::move(spare_head_buffers_.back());
  spare_head_buffers_.pop_back();
  return memory;
}

void PerWorkerUpstreamState::recycle_head_buffer(std::string memory) {
  if (spare_head_buffers_.size() < kHeadMemoryMax && memory.capacity() <= kHeadMemoryBytes) {
    spare_head_buffers_.push_back(std::move(memory));
  }
}

}  // namespace meridian::upstream

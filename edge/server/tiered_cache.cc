#include "edge/server/tiered_cache.h"

#include <algorithm>
#include <utility>

#include "edge/store/recent_removals.h"
#include "edge/store/tier_report.h"

namespace meridian::edge {
namespace {

// Time limit for loading the SSD index during an upgrade. The previous process keeps serving meanwhile, and
// gets the SSD tier back if the limit is exceeded.
constexpr std::int64_t kSsdTakeoverLimitMs = 45'000;

memcached::ServerPoolOptions pool_options(const config::MemcachedConfig& from) {
  memcached::ServerPoolOptions options;
  for (const config::WeightedServer& server : from.servers)
    options.servers.push_back({server.host, server.port, server.weight});
  options.max_object_bytes = from.max_object_bytes;
  options.get_budget_ms = from.get_budget_ms;
  options.timeout_ms = from.timeout_ms;
  options.queue = from.queue;
  options.write_queue_bytes = from.write_queue_bytes;
  options.breaker_failures = from.breaker_failures;
  options.breaker_open_ms = from.breaker_open_ms;
  options.keep_stale_s = static_cast<std::uint32_t>(from.keep_stale_s);
  options.stats_interval_ms = from.stats_interval_ms;
  return options;
}

bool has_write_budget(const config::CacheConfig& config) {
  return config.ssd && config.ssd->write_budget_bytes > 0;
}

}  // namespace

TieredCache::TieredCache(EventLoop& main_loop, const config::CacheConfig& config, PurgeIndexOwner& purges,
                         const Callbacks& callbacks, Logger logger)
    : main_loop_(main_loop),
      purges_(purges),
      logger_(std::move(logger)),
      has_write_budget_(has_write_budget(config)),
      ram_(ram_options(config)),
      hot_list_(main_loop, ram_, purges.index(), callbacks.region_bound_sites),
      miss_ratio_(static_cast<std::size_t>(config.miss_ratio_share * static_cast<double>(config.ram_bytes))),
      variant_encoder_(std::make_unique<VariantEncoder>(ram_, purges.index(), pages_)) {
  cold_tiers_.set_purge_index(purges.index());
}

RamTier::Options TieredCache::ram_options(const config::CacheConfig& config) {
  RamTier::Options options;
  options.on_evict = [this](const RamTier::Evicted& evicted) { cold_tiers_.on_ram_eviction(ram_, evicted); };
  options.capacity_bytes = config.ram_bytes;
  options.max_object_share = config.max_object_share;
  return options;
}

Result<std::unique_ptr<TieredCache>> TieredCache::create(EventLoop& main_loop,
                                                         const config::CacheConfig& config,
                                                         PurgeIndexOwner& purges, const Callbacks& callbacks,
                                                         Logger logger) {
  auto stack =
      std::unique_ptr<TieredCache>(new TieredCache(main_loop, config, purges, callbacks, std::move(logger)));
  RamTier& ram = stack->ram_;
  ColdTiers& cold = stack->cold_tiers_;
  if (config.memcached) {
    memcached::ServerPoolOptions options = pool_options(*config.memcached);
    options.logger = stack->logger_;
    auto pool = memcached::ServerPool::create(std::move(options));
    if (!pool) return Failure(pool.error());
    cold.set_memcached(*std::move(pool), config.memcached->after_hits);
  }
  if (config.ssd) {
    stack->ssd_ = std::make_unique<SsdTierController>(main_loop, cold, *config.ssd, callbacks.on_ssd_open);
    stack->copier_ = std::make_unique<SsdCopier>(
        main_loop, ram, cold, SsdCopier::Options{config.ssd->copy_bytes_per_s, config.ssd->copy_every_ms});
    stack->handover_ = std::make_unique<SsdHandover>(main_loop, cold, *stack->copier_);
  }
  stack->sweep_ = std::make_unique<PurgeSweeper>(
      main_loop, ram, cold, purges.index(), PurgeSweeper::Options{config.purge_sweep, config.ssd.has_value()},
      callbacks.find_oldest_fetch);
  return stack;
}

SharedWorkerState TieredCache::make_shared_worker_state() {
  return {.ram = ram_,
          .purges = purges_.index(),
          .miss_ratio = miss_ratio_,
          .cold = cold_tiers_,
          .fills = fills_,
          .cold_lookups = cold_lookups_,
          .fill_bytes = fill_bytes_,
          .pages = pages_,
          .local_purges = purges_.local_purges(),
          .control = nullptr,
          .hot_list = &hot_list_,
          .variant_encoder = variant_encoder_.get()};
}

void TieredCache::reload(const config::CacheConfig& config) {
  has_write_budget_ = has_write_budget(config);
  if (config.ssd && ssd_) ssd_->set_write_budget(config.ssd->write_budget_bytes);
}

void TieredCache::open_ssd() {
  if (ssd_) ssd_->start_opening_tier();
}

void TieredCache::take_over_ssd_tier(PredecessorProcess& predecessor) {
  if (predecessor.request_ssd_release()) {
    if (ssd_->open_after_handover(kSsdTakeoverLimitMs)) {
      predecessor.fetch_removed_keys([this](std::string_view key) { on_key_removed_by_old_process(key); });
      return;
    }
    predecessor.return_ssd_tier();
  }
  ssd_->start_opening_tier();
}

void TieredCache::watch_predecessor_removals(PredecessorProcess& predecessor) {
  predecessor.watch_messages(
      main_loop_,
      [this] {
        if (ssd_) ssd_->begin_writing();
      },
      [this](std::string_view key) { on_key_removed_by_old_process(key); });
}

// Removes a key that the previous process has removed or replaced. Records the invalidation before it removes
// the copies, because a worker may be reading the key from SSD right now. ColdTierLookup::is_still_valid()
// relies on that order.
void TieredCache::on_key_removed_by_old_process(std::string_view key) {
  const std::uint64_t primary_hash = primary_key_hash(key);
  fills_.invalidate(primary_hash);
  cold_tiers_.recent_removals().record_removal(primary_hash, main_loop_.clock().wall_ms() / 1000);
  ram_.remove(key);
  cold_tiers_.invalidate_on_ssd(hash_cache_key(key), key);
}

void TieredCache::stop_opening_ssd() {
  if (ssd_) ssd_->stop();
}

void TieredCache::flush_to_ssd(std::int64_t limit_ms, std::function<void()> done) {
  if (!copier_ || !handover_->owns_tier()) return done();
  copier_->copy_all_remaining(limit_ms, [this, done = std::move(done)] {
    const SsdCopier::Counts& counts = copier_->copy_counts(CopyPhase::kDrain);
    logger_.info("cache.ssd: " + std::to_string(counts.written) + " objects were copied from memory, and " +
                 std::to_string(counts.left) + " were left");
    done();
  });
}

void TieredCache::stop_maintenance() {
  sweep_.reset();
  handover_.reset();
  copier_.reset();
  stop_opening_ssd();
}

void TieredCache::report_metrics(stats::MetricSink& to) {
  using stats::SourcedMetric;
  const TierStats ram = ram_.stats();
  edge::report_tier_stats("ram", ram, to);
  report_miss_ratio("ram", miss_ratio_, ram.capacity_bytes, to);
  if (ssd_) report_ssd(cold_tiers_.ssd(), ssd_->is_recovering(), to);
  if (cold_tiers_.ssd() != nullptr && has_write_budget_)
    to.report_value(SourcedMetric::kSsdBudgetLeft, 1 - cold_tiers_.ssd()->used_budget_fraction());
  if (copier_) copier_->report_metrics(to);
  variant_encoder_->report_metrics(to);
  to.report_value(SourcedMetric::kFillBytes,
                  static_cast<double>(fill_bytes_.load(std::memory_order_relaxed)));
  if (const memcached::ServerPool* pool = cold_tiers_.memcached()) {
    edge::report_tier_stats("memcached", pool->stats(), to);
    pool->report_metrics(to, main_loop_.now_ms());
  }
}

}  // namespace meridian::edge

#include "edge/server/cache_stack.h"

#include <algorithm>
#include <utility>

#include "edge/store/recent_removals.h"
#include "edge/store/tier_report.h"

namespace meridian::edge {
namespace {

// The time limit for loading the index of a predecessor's SSD tier. The predecessor serves meanwhile, and
// gets the tier back if the limit is exceeded.
constexpr std::int64_t kSsdTakeoverLimitMs = 45'000;

memcached::Options pool_options(const config::MemcachedConfig& from) {
  memcached::Options options;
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

CacheStack::CacheStack(EventLoop& main_loop, const config::CacheConfig& config, PurgeState& purges,
                       const Callbacks& callbacks, Say say)
    : main_loop_(main_loop),
      purges_(purges),
      say_(std::move(say)),
      configured_ram_bytes_(config.ram_bytes),
      has_write_budget_(has_write_budget(config)),
      ram_(ram_options(config)),
      hot_list_(main_loop, ram_, purges.index(), callbacks.region_bound_sites),
      miss_ratio_(static_cast<std::size_t>(config.miss_ratio_share * static_cast<double>(config.ram_bytes))),
      form_maker_(std::make_unique<FormMaker>(ram_, purges.index(), pages_)) {
  cold_.use_purges(purges.index());
}

RamTier::Options CacheStack::ram_options(const config::CacheConfig& config) {
  RamTier::Options options;
  options.on_evict = [this](const RamTier::Evicted& evicted) { cold_.take_evicted(ram_, evicted); };
  options.capacity_bytes = config.ram_bytes;
  options.max_object_share = config.max_object_share;
  return options;
}

Result<std::unique_ptr<CacheStack>> CacheStack::create(EventLoop& main_loop,
                                                       const config::CacheConfig& config, PurgeState& purges,
                                                       const Callbacks& callbacks, Say say) {
  auto stack =
      std::unique_ptr<CacheStack>(new CacheStack(main_loop, config, purges, callbacks, std::move(say)));
  RamTier& ram = stack->ram_;
  ColdTiers& cold = stack->cold_;
  if (config.memcached) {
    memcached::Options options = pool_options(*config.memcached);
    options.say = stack->say_;
    auto pool = memcached::ServerPool::create(std::move(options));
    if (!pool) return Failure(pool.error());
    cold.set_memcached(*std::move(pool), config.memcached->after_hits);
  }
  if (config.ssd) {
    stack->ssd_ = std::make_unique<SsdKeeper>(main_loop, cold, *config.ssd, callbacks.on_ssd_open);
    stack->copier_ = std::make_unique<SsdCopier>(
        main_loop, ram, cold, SsdCopier::Options{config.ssd->copy_bytes_per_s, config.ssd->copy_every_ms});
    stack->handover_ = std::make_unique<SsdHandover>(main_loop, cold, *stack->copier_);
  }
  stack->sweep_ = std::make_unique<PurgeSweep>(
      main_loop, ram, cold, purges.index(), PurgeSweep::Options{config.purge_sweep, config.ssd.has_value()},
      callbacks.find_oldest_fetch);
  return stack;
}

Shared CacheStack::shared() {
  return {.ram = ram_,
          .purges = purges_.index(),
          .miss_ratio = miss_ratio_,
          .cold = cold_,
          .fills = fills_,
          .recalls = recalls_,
          .fill_bytes = fill_bytes_,
          .pages = pages_,
          .local_purges = purges_.local_purges(),
          .control = nullptr,
          .hot_list = &hot_list_,
          .form_maker = form_maker_.get()};
}

void CacheStack::reload(const config::CacheConfig& config) {
  configured_ram_bytes_ = config.ram_bytes;
  has_write_budget_ = has_write_budget(config);
  ram_.set_capacity(config.ram_bytes);
  if (config.ssd && ssd_) ssd_->set_write_budget(config.ssd->write_budget_bytes);
}

void CacheStack::limit_ram(std::uint64_t bytes) { ram_.set_capacity(std::min(bytes, configured_ram_bytes_)); }

void CacheStack::open_ssd() {
  if (ssd_) ssd_->open();
}

void CacheStack::take_ssd_from(Predecessor& predecessor) {
  if (predecessor.release_ssd()) {
    if (ssd_->open_held(kSsdTakeoverLimitMs)) {
      predecessor.take_removals([this](std::string_view key) { apply_removal(key); });
      return;
    }
    predecessor.return_ssd();
  }
  ssd_->open();
}

void CacheStack::follow(Predecessor& predecessor) {
  predecessor.follow(
      main_loop_,
      [this] {
        if (ssd_) ssd_->begin_writing();
      },
      [this](std::string_view key) { apply_removal(key); });
}

// The predecessor has removed or replaced the key. A worker may be reading it from SSD at this moment, so the
// steps follow the order that Recall::still_valid() relies on.
void CacheStack::apply_removal(std::string_view key) {
  const std::uint64_t primary_hash = primary_hash_of(key);
  fills_.invalidate(primary_hash);
  cold_.removals().note(primary_hash, main_loop_.clock().wall_ms() / 1000);
  ram_.remove(key);
  cold_.outdate_on_ssd(hash_of_key(key), key);
}

void CacheStack::stop_opening_ssd() {
  if (ssd_) ssd_->stop();
}

void CacheStack::flush_to_ssd(std::int64_t limit_ms, std::function<void()> done) {
  if (!copier_ || !handover_->is_ours()) return done();
  copier_->drain(limit_ms, [this, done = std::move(done)] {
    const SsdCopier::Counts& counts = copier_->counts(CopyTime::kDrain);
    say_("cache.ssd: " + std::to_string(counts.written) + " objects were copied from memory, and " +
         std::to_string(counts.left) + " were left");
    done();
  });
}

void CacheStack::stop_maintenance() {
  sweep_.reset();
  handover_.reset();
  copier_.reset();
  stop_opening_ssd();
}

void CacheStack::report(stats::Scrape& to) {
  using stats::Sourced;
  const TierStats ram = ram_.stats();
  edge::report("ram", ram, to);
  report_miss_ratio("ram", miss_ratio_, ram.capacity_bytes, to);
  if (ssd_) report_ssd(cold_.ssd(), ssd_->is_recovering(), to);
  if (cold_.ssd() != nullptr && has_write_budget_)
    to.set(Sourced::kSsdBudgetLeft, 1 - cold_.ssd()->scarcity());
  if (copier_) copier_->report(to);
  form_maker_->report(to);
  to.set(Sourced::kFillBytes, static_cast<double>(fill_bytes_.load(std::memory_order_relaxed)));
  if (const memcached::ServerPool* pool = cold_.memcached()) {
    edge::report("memcached", pool->stats(), to);
    pool->report(to, main_loop_.now_ms());
  }
}

}  // namespace meridian::edge

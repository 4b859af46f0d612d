#include "edge/fill/loop_context.h"

#include <cstdlib>
#include <utility>

#include "config/derived/resolver_options.h"
#include "edge/fill/collapsing/cold_tier_lookup.h"
#include "edge/fill/fetch/origin_fetch.h"
#include "edge/limits/rate_limit_counters.h"
#include "edge/limits/rate_limit_leases.h"
#include "edge/limits/worker_memory_guard.h"
#include "edge/store/stored_object.h"
#include "origin/upstream/buffering/spool_disk.h"

namespace meridian::edge {
namespace {

std::unique_ptr<Resolver> make_resolver(EventLoop& loop, const config::ResolverConfig& config,
                                        const SharedWorkerState& shared) {
  Resolver::Options options = config::to_resolver_options(config);
  options.on_lookup = shared.on_lookup;
  options.known_addresses = shared.known_addresses;
  return Resolver::create(loop, options);
}

// Each worker writes bodies to its own file, because the kernel locks a file for every write and every hole.
// The shared file is the fallback.
std::shared_ptr<PageFile> worker_page_file(const std::shared_ptr<PageFile>& shared) {
  const std::shared_ptr<PageFile> own = shared ? PageFile::create() : nullptr;
  return own ? own : shared;
}

// /tmp is no candidate, because it is often in memory. In a read-only container, only the edge's own folders
// are writable.
std::vector<std::string> spool_folders(const config::EdgeConfig& config) {
  if (const char* const chosen = ::secure_getenv("TMPDIR"); chosen != nullptr && *chosen != '\0')
    return {chosen};
  std::vector<std::string> folders = {"/var/tmp"};
  if (config.cache.ssd) folders.push_back(config.cache.ssd->path);
  if (config.control) folders.push_back(config.control->data_folder);
  return folders;
}

}  // namespace

LoopContext::LoopContext(EventLoop& loop, const SharedWorkerState& shared, stats::ThreadCounters& counters,
                         const config::ResolverConfig& config, std::function<void()> fetch_ended)
    : loop_(loop),
      shared_(shared),
      miss_ratio_(shared.miss_ratio),
      counters_(counters),
      fill_dispatcher_(loop),
      resolver_(make_resolver(loop, config, shared)),
      store_(shared.ram, worker_page_file(shared.pages), shared.cold, loop, *resolver_),
      sites_(loop, *resolver_, &counters),
      fetches_(loop, std::move(fetch_ended)),
      id_generator_(loop.random()) {}

LoopContext::~LoopContext() = default;

upstream::SpoolDisk& LoopContext::spool_disk() {
  if (!spool_disk_) {
    spool_disk_ = std::make_unique<upstream::SpoolDisk>(
        loop_, spool_folders(current_site_view()->table->config()), logger());
  }
  return *spool_disk_;
}

void LoopContext::attach(limits::RateLimitCounters& rates) {
  rate_limit_counters_ = &rates;
  rate_limit_leases_ = std::make_unique<limits::RateLimitLeases>(rates.table());
}

void LoopContext::discard_corrupt_response(std::uint64_t hash, std::string_view storage_key) {
  fills().invalidate(hash);
  fills().add_corruption_report(hash);
  store_.record_removal(hash, now_s());
  remove_with_variants(store_, storage_key);
}

ColdTierLookup& LoopContext::acquire_cold_lookup() {
  if (idle_cold_lookups_.empty()) {
    all_cold_lookups_.push_back(std::make_unique<ColdTierLookup>(*this));
    return *all_cold_lookups_.back();
  }
  ColdTierLookup* const lookup = idle_cold_lookups_.back();
  idle_cold_lookups_.pop_back();
  return *lookup;
}

limits::MemoryPressure LoopContext::memory_pressure() {
  return memory_guard_ != nullptr ? memory_guard_->pressure() : limits::MemoryPressure();
}

}  // namespace meridian::edge

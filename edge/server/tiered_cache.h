#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "config/schema/edge_config.h"
#include "edge/encodings/variant_encoder.h"
#include "edge/fill/loop_context.h"
#include "edge/server/purge_index_owner.h"
#include "edge/store/cold_tiers.h"
#include "edge/store/hot_object_lister.h"
#include "edge/store/purge_sweeper.h"
#include "edge/store/ssd_copier.h"
#include "edge/store/ssd_tier_controller.h"
#include "edge/tiers/miss_ratio_curve.h"
#include "edge/tiers/ram_tier.h"
#include "edge/upgrade/predecessor_process.h"
#include "edge/upgrade/ssd_handover.h"
#include "lib/base/logger.h"
#include "lib/base/page_file.h"
#include "lib/base/result.h"

namespace meridian::edge {

// The cache that all workers share: the RAM, SSD and memcached tiers, the running fills, and the background
// work on them. Main thread only; the workers use the parts in make_shared_worker_state(). Outlives the
// workers.
class TieredCache {
 public:
  // Callbacks into the server. All are called on the main thread.
  struct Callbacks {
    std::function<void()> on_ssd_open;
    PurgeSweeper::QueryOldestFetch find_oldest_fetch;
    HotObjectLister::RestrictedSitesCallback region_bound_sites;
  };
  // Creates the cache tiers. Fails if the list of memcached servers is invalid.
  //
  // The SSD tier stays closed until open_ssd() or take_over_ssd_tier(). An unavailable disk is not an error:
  // requests are served without it.
  [[nodiscard]] static Result<std::unique_ptr<TieredCache>> create(EventLoop& main_loop,
                                                                   const config::CacheConfig& config,
                                                                   PurgeIndexOwner& purges,
                                                                   const Callbacks& callbacks, Logger logger);
  TieredCache(const TieredCache&) = delete;
  TieredCache& operator=(const TieredCache&) = delete;

  // Returns a SharedWorkerState in which only the cache-related members are set. The caller sets the others.
  SharedWorkerState make_shared_worker_state();
  // Applies a changed write budget of the SSD.
  void reload(const config::CacheConfig& config);
  // Thread-safe. MemoryMonitor decides the capacity, also after a reload.
  void set_ram_capacity(std::uint64_t bytes) { ram_.set_capacity(bytes); }

  // Opens the SSD tier, if there is one, in the background.
  void open_ssd();
  // Blocks until the predecessor has released its SSD tier and this process has opened it. If that fails, the
  // tier is opened after the predecessor has exited. Requires a configured SSD tier.
  void take_over_ssd_tier(PredecessorProcess& predecessor);
  // Applies the cache removals that the previous process reports while it drains after an upgrade.
  void watch_predecessor_removals(PredecessorProcess& predecessor);
  // Stops the attempts to open the SSD tier.
  void stop_opening_ssd();
  // Copies the RAM cache to the SSD tier for at most `limit_ms`, then calls `done`. Calls `done` at once if
  // there is no SSD tier or a successor process owns it.
  void flush_to_ssd(std::int64_t limit_ms, std::function<void()> done);

  // stop_maintenance() must be called before the workers stop. stop_compression() must be called after they
  // have stopped and before their event loops are destroyed, because the compression threads post to those
  // loops.
  void stop_maintenance();
  void stop_compression() { variant_encoder_.reset(); }

  const RamTier& ram() const { return ram_; }
  const ColdTiers& cold_tiers() const { return cold_tiers_; }
  const MissRatioCurve& miss_ratio_curve() const { return miss_ratio_; }
  // ssd() and ssd_handover() return nullptr unless an SSD tier is configured.
  SsdTierController* ssd() const { return ssd_.get(); }
  SsdHandover* ssd_handover() const { return handover_.get(); }
  void report_metrics(stats::MetricSink& to);

 private:
  TieredCache(EventLoop& main_loop, const config::CacheConfig& config, PurgeIndexOwner& purges,
              const Callbacks& callbacks, Logger logger);
  RamTier::Options ram_options(const config::CacheConfig& config);
  void on_key_removed_by_old_process(std::string_view key);

  EventLoop& main_loop_;
  PurgeIndexOwner& purges_;
  const Logger logger_;
  bool has_write_budget_;
  // Declaration order matters: each member may use the ones above it.
  const std::shared_ptr<PageFile> pages_ = PageFile::create();
  std::atomic<std::uint64_t> fill_bytes_{0};
  ColdTiers cold_tiers_;
  RamTier ram_;
  HotObjectLister hot_list_;
  MissRatioCurve miss_ratio_;
  FillTable fills_;
  ColdTierLookupTable cold_lookups_;
  std::unique_ptr<VariantEncoder> variant_encoder_;
  std::unique_ptr<SsdTierController> ssd_;
  std::unique_ptr<SsdCopier> copier_;
  std::unique_ptr<SsdHandover> handover_;
  std::unique_ptr<PurgeSweeper> sweep_;
};

}  // namespace meridian::edge

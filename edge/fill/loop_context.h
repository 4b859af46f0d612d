#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "config/edge_config.h"
#include "edge/fill/fill_board.h"
#include "edge/fill/fill_table.h"
#include "edge/fill/recall_table.h"
#include "edge/fill/running_fetches.h"
#include "edge/fill/streamed_form.h"
#include "edge/forms/encoder_pool.h"
#include "edge/forms/hot_forms.h"
#include "edge/limits/pressure.h"
#include "edge/sites/client_places.h"
#include "edge/sites/site_view.h"
#include "edge/store/store.h"
#include "edge/tiers/miss_ratio_curve.h"
#include "lib/base/page_file.h"
#include "lib/base/quick_random.h"
#include "lib/http/date.h"
#include "lib/net/connect.h"
#include "lib/net/event_loop.h"
#include "lib/stats/metrics.h"

namespace meridian::edge {

class ControlThread;
class FleetHealth;
class VariantEncoder;
class ManagedCertificates;
class HotObjectLister;
class LocalPurges;
class PasswordChecker;
class ColdTierLookup;
class Tracer;
struct SteeredRegions;
namespace limits {
class RateLimitCounters;
}

// The state that the loops of one process share. All of it is safe to use from any thread.
struct SharedWorkerState {
  RamTier& ram;
  PurgeIndex& purges;
  MissRatioCurve& miss_ratio;
  ColdTiers& cold;
  FillTable& fills;
  ColdTierLookupTable& cold_lookups;
  std::atomic<std::uint64_t>& fill_bytes;  // of bodies on their way into the cache
  std::shared_ptr<PageFile> pages;         // for larger bodies; null where the kernel has none
  LocalPurges& local_purges;               // of an edge without `control`
  ControlThread* control;                  // nullptr: there is none
  std::function<void(const Resolver::LookupOutcome&)> on_lookup = {};  // see Resolver::Options
  HotObjectLister* hot_list = nullptr;               // for other edges; nullptr: they get none
  VariantEncoder* variant_encoder = nullptr;         // nullptr: stored responses are not compressed
  PasswordChecker* passwords = nullptr;              // nullptr: nobody can log in
  ManagedCertificates* certificates = nullptr;       // answers challenges; nullptr: nobody does
  const FleetHealth* fleet_health = nullptr;         // for the health URL; nullptr: nothing is known
  std::function<void(const std::string&)> log = {};  // empty: standard error
};

// The state that the requests, fetches and recalls of one loop share. On that loop only.
class LoopContext {
 public:
  // `fetch_ended`: see RunningFetches.
  LoopContext(EventLoop& loop, const SharedWorkerState& shared, stats::ThreadCounters& counters,
              const config::ResolverConfig& config, std::function<void()> fetch_ended);
  ~LoopContext();
  LoopContext(const LoopContext&) = delete;
  LoopContext& operator=(const LoopContext&) = delete;

  EventLoop& loop() { return loop_; }
  stats::ThreadCounters& counters() { return counters_; }
  std::int64_t now_s() const { return loop_.wall_ms() / 1000; }
  // The start time of this loop. The times of earlier removals are unknown.
  std::int64_t start_time_s() const { return start_time_s_; }
  std::string_view http_date() { return date_.formatted(now_s()); }
  // For ids and boundaries, which need to be different, not secret.
  std::uint64_t random() { return id_generator_.u64(); }
  QuickRandom& id_generator() { return id_generator_; }
  // Memory for a temporary text, which must be consumed before other code is called.
  std::string& scratch() { return scratch_; }

  // Writes a line for the operator.
  void log(const std::string& line) const;

  CurrentSites& sites() { return sites_; }
  ClientLocationCache& client_locations() { return client_locations_; }
  // nullptr: no client is redirected to another region.
  const SteeredRegions* regions() const { return regions_.get(); }
  void attach(std::shared_ptr<const SteeredRegions> regions) { regions_ = std::move(regions); }
  // nullptr: no request is traced.
  Tracer* tracer() const { return tracer_; }
  void attach(Tracer& tracer) { tracer_ = &tracer; }
  const std::shared_ptr<SiteView>& view() const { return sites_.view(); }
  // The edge's name in Via and CDN-Loop, and in Cache-Status.
  const std::string& name() const { return view()->table->config().name; }
  const std::string& cache_name() const {
    return view()->peers ? view()->peers->table().self_name() : name();
  }

  Store& store() { return store_; }
  // Counts a request for a stored response: a hit, or the end of a miss that stored it.
  void record_cache_access(std::uint64_t hash, const Object& object) {
    // More RAM would not hold a body that stays on SSD.
    if (object.detached_body() == nullptr && miss_ratio_.should_sample(hash)) {
      miss_ratio_.add_sample(hash, object.footprint_bytes());
    }
  }

  // nullptr: no rate limit counts.
  limits::RateLimitCounters* rates() const { return rates_; }
  void attach(limits::RateLimitCounters& rates) { rates_ = &rates; }
  limits::ShedLevel& pressure() { return pressure_; }

  VariantEncoder* variant_encoder() const { return shared_.variant_encoder; }
  EncoderPool& encoders() { return encoders_; }
  SharedVariantMap& shared_variants() { return shared_variants_; }
  HotVariantCounter& hot_variants() { return hot_variants_; }

  PasswordChecker* passwords() const { return shared_.passwords; }
  ControlThread* control() const { return shared_.control; }
  ManagedCertificates* certificates() const { return shared_.certificates; }
  HotObjectLister* hot_list() const { return shared_.hot_list; }
  LocalPurges& local_purges() { return shared_.local_purges; }
  PurgeIndex& purges() { return shared_.purges; }

  FillTable& fills() { return shared_.fills; }
  FillDispatcher& fill_dispatcher() { return fill_dispatcher_; }
  RunningFetches& fetches() { return fetches_; }
  std::atomic<std::uint64_t>& fill_bytes() { return shared_.fill_bytes; }
  const std::shared_ptr<PageFile>& pages() const { return shared_.pages; }
  ColdTierLookupTable& cold_lookups() { return shared_.cold_lookups; }
  ColdTierLookup& acquire_cold_lookup();
  void release_cold_lookup(ColdTierLookup& recall) { idle_cold_lookups_.push_back(&recall); }

 private:
  EventLoop& loop_;
  SharedWorkerState shared_;
  MissRatioSampler miss_ratio_;
  stats::ThreadCounters& counters_;
  FillDispatcher fill_dispatcher_;
  std::unique_ptr<Resolver> resolver_;
  Store store_;
  CurrentSites sites_;
  ClientLocationCache client_locations_;
  std::shared_ptr<const SteeredRegions> regions_;
  Tracer* tracer_ = nullptr;
  limits::RateLimitCounters* rates_ = nullptr;
  limits::ShedLevel pressure_;
  std::vector<std::unique_ptr<ColdTierLookup>> all_cold_lookups_;  // all that this loop has ever made
  std::vector<ColdTierLookup*> idle_cold_lookups_;
  RunningFetches fetches_;
  http::DateCache date_;
  QuickRandom id_generator_;
  std::string scratch_;
  EncoderPool encoders_{loop_};
  SharedVariantMap shared_variants_;
  HotVariantCounter hot_variants_;
  const std::int64_t start_time_s_ = now_s();
};

}  // namespace meridian::edge

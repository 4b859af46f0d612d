#include "edge/server/server.h"

#include <malloc.h>
#include <sys/resource.h>

#include <algorithm>

#include "config/check.h"
#include "config/geo_sources.h"
#include "config/memory_limit.h"
#include "edge/fleet/control_report.h"
#include "edge/origins/client_certificates.h"
#include "edge/server/geo_warnings.h"
#include "edge/server/version.h"
#include "edge/sites/site_rules.h"
#include "lib/net/send_cost.h"

namespace meridian::edge {
namespace {

// `ram` is where the tier will be.
RamTier::Options ram_options(const config::CacheConfig& cache, const std::unique_ptr<RamTier>& ram,
                             ColdTiers& cold) {
  RamTier::Options options;
  options.on_evict = [&ram, &cold](const RamTier::Evicted& evicted) { cold.take_evicted(*ram, evicted); };
  options.capacity_bytes = cache.ram_bytes;
  options.max_object_share = cache.max_object_share;
  return options;
}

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

// As many descriptors as the system lets us have: each client and each origin connection takes one.
void raise_descriptor_limit() {
  rlimit limit{};
  if (getrlimit(RLIMIT_NOFILE, &limit) != 0) return;
  limit.rlim_cur = limit.rlim_max;
  setrlimit(RLIMIT_NOFILE, &limit);
}

}  // namespace

Result<std::unique_ptr<Server>> Server::start(EventLoop& main_loop, Load load, InheritedSockets inherited,
                                              Say say, Predecessor* predecessor) {
  auto server = std::unique_ptr<Server>(new Server(main_loop, std::move(load), std::move(say)));
  if (auto prepared = server->prepare(inherited, predecessor); !prepared) return Failure(prepared.error());
  server->use_limits();
  for (Thread& thread : server->threads_) {
    thread.thread = std::thread([loop = thread.loop.get(), worker = thread.worker.get()] {
      worker->store().use_ssd();
      loop->run();
    });
    server->worker_load_.add(thread.thread);
  }
  server->give_back_memory();
  server->tell_neighbours();
  server->use_regions();
  if (server->control_) server->control_->start();
  if (server->observer_) server->observer_->use(observer_settings(server->config()));
  server->origin_prober_.use(server->config());
  return server;
}

unsigned Server::worker_count(const config::EdgeConfig& config) {
  return config.workers > 0 ? config.workers : std::max(1U, std::thread::hardware_concurrency());
}

Result<config::EdgeConfig> Server::load() {
  Result<config::EdgeConfig> config = fleet_.load();
  if (!config) return config;
  keys_.book().accept_bad_files(fleet_.is_binding());
  if (const std::string notice = config::fit_to_memory(config->cache, config::available_memory());
      !notice.empty())
    say_(notice);
  if (const std::string warning = config::warning_about_weights(*config); !warning.empty()) say_(warning);
  return config;
}

Result<void> Server::prepare(InheritedSockets& inherited, Predecessor* predecessor) {
  raise_descriptor_limit();
  auto config = load();
  if (!config) return Failure(config.error());
  if (config::joins_cluster(*config)) {
    auto credentials = PeerCredentials::create();
    if (!credentials) return Failure(credentials.error());
    credentials_ = *std::move(credentials);
  }
  auto table = SiteTable::make(*config, nullptr, table_parts());
  if (!table) return Failure(table.error());
  table_ = *std::move(table);
  keys_.use(*config);
  keys_.await_first_fetches();
  began_with_ = *config;
  began_with_.sites.clear();
  for (const std::string& warning : client_certificate_warnings(*table_, system_clock().wall_ms()))
    say_(warning);
  site_metrics_.use(table_);
  loaded_s_ = main_loop_.clock().wall_ms() / 1000;
  auto log = AccessLog::open(config->access_log, edge_name(*config), config->region);
  if (!log) return Failure(log.error());
  log_ = *std::move(log);
  if (config->tracing) {
    auto tracing = Tracing::start(*config, log_->records(), kVersion, say_);
    if (!tracing) return Failure(tracing.error());
    tracing_ = *std::move(tracing);
  }
  purges_ = std::make_unique<PurgeIndex>(PurgeIndex::Options{config->cache.purge_records});
  purges_->use_rules(std::make_shared<SiteRules>(table_));
  cold_.use_purges(*purges_);
  local_purges_ = std::make_unique<LocalPurges>(*purges_);
  if (auto opened = open_control(worker_count(*config), !inherited.empty()); !opened) return opened;
  // Until it is certain that this process stays, the one before it may go on.
  set_successor_may_serve(!inherited.empty());
  site_names_ =
      std::make_unique<SiteNames>(config->control ? config->control->data_folder + "/sites" : std::string());
  is_committed_ = inherited.empty();
  name_sites(*table_);
  ram_ = std::make_unique<RamTier>(ram_options(config->cache, ram_, cold_));
  hot_list_ = std::make_unique<HotList>(main_loop_, *ram_, *purges_, [this] { return secret_sites(); });
  form_maker_ = std::make_unique<FormMaker>(*ram_, *purges_, pages_);
  if (auto opened = open_cold_tiers(); !opened) return opened;
  const bool may_take_ssd = ssd_ && predecessor != nullptr && predecessor->answers();
  if (ssd_ && !may_take_ssd) ssd_->open();
  miss_ratio_ = std::make_unique<MissRatioCurve>(static_cast<std::size_t>(
      config->cache.miss_ratio_share * static_cast<double>(config->cache.ram_bytes)));
  registry_ = stats::Registry::create(stats::Program::kEdge, kVersion);
  register_stats();
  open_places();
  rates_ = std::make_unique<limits::RateCounts>(config->rate_limit_keys);
  overload_ = std::make_unique<limits::OverloadGauge>(
      main_loop_, say_,
      limits::OverloadGauge::Cache{[this] { return ram_->stats().bytes; },
                                   [this](std::uint64_t bytes) {
                                     ram_->set_capacity(std::min(bytes, this->config().cache.ram_bytes));
                                   }});
  const unsigned workers = worker_count(*config);
  const std::size_t least_file_bytes = measure_least_file_bytes();
  for (unsigned i = 0; i < workers; ++i) {
    auto loop = EventLoop::create();
    if (!loop) return Failure(loop.error());
    (*loop)->batch_sends();
    (*loop)->send_files_from(least_file_bytes);
    Thread& thread = threads_.emplace_back();
    stats::Sheet& sheet = registry_->add_sheet();
    sheets_.push_back(&sheet);
    thread.loop = *std::move(loop);
    thread.worker = std::make_unique<Worker>(
        *thread.loop,
        Shared{*ram_, *purges_, *miss_ratio_, cold_, fills_, recalls_, fill_bytes_, pages_, *local_purges_,
               control_.get(), [this](const Resolver::Lookup& lookup) { lookups_.take(lookup); },
               hot_list_.get(), form_maker_.get(), &passwords_, &managed_.held()},
        *log_, connections_, sheet, *config);
    thread.worker->use(turned_away_);
    thread.worker->use(*rates_, *overload_);
    if (tracing_) thread.worker->use(*tracing_);
    thread.worker->use(traffic_.emplace_back(map_sight_.has_map()));
    thread.worker->use_sites(table_);
    thread.worker->use_places(locator_);
    live_.add(*thread.loop, *thread.worker);
  }
  if (may_take_ssd) take_ssd_from(*predecessor);
  if (!inherited.empty()) announcer_.follow_predecessor();
  if (auto prepared = announcer_.prepare(config->announce); !prepared) return prepared;
  listeners_ = std::make_unique<Listeners>(workers, credentials_, certificates_, say_);
  auto listening = listeners_->open(table_, inherited);
  if (!listening) return Failure(listening.error());
  listeners_->use(*std::move(listening));
  if (auto prepared = managed_.prepare(*config, control_.get()); !prepared) return prepared;
  managed_.use(*config);
  for (std::size_t i = 0; i < threads_.size(); ++i) listen_on(threads_[i], i, *listeners_->current());
  sweep_ = std::make_unique<PurgeSweep>(
      main_loop_, *ram_, cold_, *purges_,
      PurgeSweep::Options{config->cache.purge_sweep, config->cache.ssd.has_value()},
      [this](std::function<void(std::uint64_t)> done) { ask_running(std::move(done)); });
  return {};
}

std::vector<EventLoop*> Server::worker_loops() const {
  std::vector<EventLoop*> loops;
  loops.reserve(threads_.size());
  for (const Thread& thread : threads_) loops.push_back(thread.loop.get());
  return loops;
}

// The least that any fetch which runs now may bring, as purges count; asked of every worker.
void Server::ask_running(std::function<void(std::uint64_t)> done) {
  struct Asked {
    std::size_t left;
    std::uint64_t least = UINT64_MAX;
    std::function<void(std::uint64_t)> done;
  };
  auto asked = std::make_shared<Asked>(Asked{threads_.size(), UINT64_MAX, std::move(done)});
  for (Thread& thread : threads_) {
    thread.loop->post([this, worker = thread.worker.get(), asked] {
      main_loop_.post([asked, least = worker->least_running_seq()] {
        asked->least = std::min(asked->least, least);
        if (--asked->left == 0) asked->done(asked->least);
      });
    });
  }
}

// Before there are workers: the first request finds what the files say.
void Server::open_places() {
  places_ = std::make_unique<geo::Keeper>(
      main_loop_,
      [this](std::shared_ptr<const geo::Locator> locator) {
        locator_ = std::move(locator);
        for (Thread& thread : threads_)
          thread.loop->post([worker = thread.worker.get(), now = locator_] { worker->use_places(now); });
      },
      say_);
  places_->begin(config::geo_sources(config().geo, config().places));
  if (const std::string question = unanswered_question(config()); !question.empty()) say_(question);
}

// A wrong list of servers is a mistake; a disk that cannot be had is a misfortune, and requests go on
// without.
Result<void> Server::open_cold_tiers() {
  const config::CacheConfig& cache = config().cache;
  if (cache.memcached) {
    memcached::Options options = pool_options(*cache.memcached);
    options.say = say_;
    auto pool = memcached::ServerPool::create(std::move(options));
    if (!pool) return Failure(pool.error());
    cold_.set_memcached(*std::move(pool), cache.memcached->after_hits);
  }
  if (!cache.ssd) return {};
  ssd_ = std::make_unique<SsdKeeper>(main_loop_, cold_, *cache.ssd, [this] {
    for (Thread& thread : threads_) thread.loop->post([&thread] { thread.worker->store().use_ssd(); });
  });
  copier_ = std::make_unique<SsdCopier>(
      main_loop_, *ram_, cold_, SsdCopier::Options{cache.ssd->copy_bytes_per_s, cache.ssd->copy_every_ms});
  handover_ = std::make_unique<SsdHandover>(main_loop_, cold_, *copier_);
  return {};
}

// A worker takes its own socket of each address, and its share of any further ones.
void Server::listen_on(Thread& thread, std::size_t index, const std::vector<Listening>& listening) {
  for (const Listening& entry : listening) {
    for (std::size_t i = index; i < entry.sockets->size(); i += threads_.size()) {
      thread.worker->listen((*entry.sockets)[i],
                            {entry.sni, entry.edge_tls, entry.offers_http2(), entry.config.proxy_protocol});
    }
  }
}

// What many clients have taken stays with the allocator when they have left. Looking for it takes time, so it
// is done only then.
void Server::give_back_memory() {
  constexpr std::uint64_t kManyConnections = 50;
  constexpr std::int64_t kLookMs = 2'000;
  // Other threads may have to wait for it, so that it must not be done all the time.
  constexpr std::int64_t kTrimAgainMs = 60'000;
  const std::uint64_t now = connections_.load(std::memory_order_relaxed);
  most_connections_ = std::max(most_connections_, now);
  const bool are_leaving = now < std::exchange(last_connections_, now);
  const bool is_time = main_loop_.now_ms() >= next_trim_ms_;
  if (is_time && !are_leaving && most_connections_ >= kManyConnections && now <= most_connections_ / 2) {
    ::malloc_trim(0);
    next_trim_ms_ = main_loop_.now_ms() + kTrimAgainMs;
    most_connections_ = now;
  }
  if (SsdTier* const ssd = cold_.ssd()) ssd->give_back_memory();
  memory_timer_.arm(kLookMs);
}

void Server::stop() {
  for (Thread& thread : threads_) {
    thread.loop->stop();
    if (thread.thread.joinable()) thread.thread.join();
  }
}

Server::~Server() {
  source_.reset();
  sweep_.reset();
  handover_.reset();
  copier_.reset();
  if (ssd_) ssd_->stop();
  stop();
  form_maker_.reset();
  origin_prober_.stop();
  // It asks for reports.
  if (observer_) observer_->stop();
  // Workers asked it until now.
  control_.reset();
  // Requests of one worker may follow fetches of another: all of them end before any worker does.
  for (Thread& thread : threads_) thread.worker->clear();
}

}  // namespace meridian::edge

#include "edge/limits/worker_lag_monitor.h"

#include <ctime>

namespace meridian::edge::limits {
namespace {

constexpr std::int64_t kSampleMs = 200;
constexpr std::int64_t kSampleWhileSheddingMs = 20;

template <class Labels>
std::uint64_t sum_of(const stats::ThreadCounters& counters, stats::Counter<Labels> counter) {
  std::uint64_t sum = 0;
  for (std::size_t i = 0; i < Labels::kCells; ++i) sum += counters.read_cell(counter.first + i);
  return sum;
}

}  // namespace

// Measures one full pass of the event loop: a posted task posts a second task, and the interval between the
// two is timed.
//
// Timing a single post() could cover less than a full pass. An earlier post() may already have signaled the
// loop, so that the wake-up is further ahead in the kernel's list of ready events.
WorkerLagMonitor::WorkerLagMonitor(EventLoop& loop, ResourceMonitor& resources,
                                   stats::ThreadCounters& counters, ShedLevel& pressure)
    : loop_(loop),
      resources_(resources),
      counters_(counters),
      pressure_(pressure),
      lag_us_(resources.add_worker_lag_gauge()),
      timer_(loop, [this] { loop_.post([this] { begin_lag_measurement(); }); }) {
  timer_.arm(kSampleMs);
}

LoadShedPolicy::LoopRoundSample WorkerLagMonitor::read_cpu_and_requests() const {
  timespec used{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
  return {used.tv_sec * 1'000'000 + used.tv_nsec / 1000,
          sum_of(counters_, stats::kRequestVersions) + sum_of(counters_, stats::kHopsServed)};
}

void WorkerLagMonitor::begin_lag_measurement() {
  begun_ = read_cpu_and_requests();
  loop_.post([this] { end_lag_measurement(); });
}

void WorkerLagMonitor::end_lag_measurement() {
  const LoadShedPolicy::LoopRoundSample now = read_cpu_and_requests();
  const LoadShedPolicy::LoopRoundSample round{now.work_us - begun_.work_us, now.requests - begun_.requests};
  lag_us_.store(round.work_us, std::memory_order_relaxed);
  const bool is_busy = policy_.record_load_sample(round, resources_.shed_thresholds(), loop_.now_ms());
  update_resource_level();
  if (is_busy) return begin_lag_measurement();
  timer_.arm(pressure_.misses > 0 && pressure_.cause == ShedReason::kLag ? kSampleWhileSheddingMs
                                                                         : kSampleMs);
}

void WorkerLagMonitor::update_resource_level() {
  policy_.record_load_sample(resources_.memory_usage(), resources_.descriptor_pressure());
  apply_shed_level(resources_.is_enabled() ? policy_.shed_level() : ShedLevel());
}

void WorkerLagMonitor::apply_shed_level(const ShedLevel& pressure) {
  // ReservedConnections has raised the level for one request, and will restore the old one.
  if (pressure_.hits > ShedLevel::kMaxHits) return;
  const auto count = [this](stats::OverloadStep step, bool was, bool is) {
    if (was != is) counters_.adjust_gauge(stats::kOverloadedWorkers, is ? +1 : -1, step);
  };
  count(stats::OverloadStep::kStreams, pressure_.fewer_streams, pressure.fewer_streams);
  count(stats::OverloadStep::kMisses, pressure_.misses > 0, pressure.misses > 0);
  count(stats::OverloadStep::kHits, pressure_.hits > 0, pressure.hits > 0);
  if (pressure.misses > 0) resources_.log_shedding(pressure.cause, loop_.now_ms());
  pressure_ = pressure;
}

}  // namespace meridian::edge::limits

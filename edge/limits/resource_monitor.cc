#include "edge/limits/resource_monitor.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "lib/net/socket/descriptors.h"

namespace meridian::edge::limits {
namespace {

constexpr std::int64_t kMeasureMs = 200;
// A descriptor shortage counts only after this many consecutive samples show it.
constexpr std::size_t kDescriptorSamples = 5;
#ifdef MERIDIAN_SANITIZED
// Sanitizers slow the process down by about this factor, so the lag threshold is scaled.
constexpr std::int64_t kSanitizerSlowdown = 20;
#else
constexpr std::int64_t kSanitizerSlowdown = 1;
#endif

}  // namespace

ResourceMonitor::ResourceMonitor(EventLoop& loop, Logger logger, MemoryMonitor::CacheControls cache)
    : logger_(std::move(logger)),
      memory_(loop.clock(), std::move(cache)),
      spare_fd_(::open("/", O_PATH | O_CLOEXEC)),
      timer_(loop, [this] { sample_usage(); }) {}

ResourceMonitor::~ResourceMonitor() {
  if (spare_fd_ >= 0) ::close(spare_fd_);
}

void ResourceMonitor::configure(const config::EdgeConfig& config) {
  const config::OverloadConfig& overload = config.overload;
  is_enabled_ = overload.enabled;
  lag_us_ = overload.lag_ms * 1000 * kSanitizerSlowdown;
  queue_ = overload.queue;
  memory_.configure(config);
  descriptor_limit_ = descriptor_limit();
  clients_descriptors_ = 1 - config.reserve_share / 2;
  sample_usage();
}

void ResourceMonitor::sample_usage() {
  timer_.arm(kMeasureMs);
  memory_.adjust_cache();
  last_descriptors_.push_back(measure_fd_usage_ratio());
  if (last_descriptors_.size() > kDescriptorSamples) last_descriptors_.pop_front();
  descriptors_ = *std::min_element(last_descriptors_.begin(), last_descriptors_.end());
  descriptor_pressure_ = descriptors_ >= clients_descriptors_ ? descriptors_.load() : 0;
}

// Estimates descriptor usage from the lowest free descriptor number; see lib/net/socket/descriptors.h.
double ResourceMonitor::measure_fd_usage_ratio() const {
  if (spare_fd_ < 0) return 0;
  const int next = ::fcntl(spare_fd_, F_DUPFD_CLOEXEC, 0);
  if (next < 0) return 1;
  ::close(next);
  return std::min(1.0, static_cast<double>(next) / std::max(descriptor_limit_ - kDescriptorsForOperators, 1));
}

void ResourceMonitor::log_shedding(ShedReason cause, std::int64_t now_ms) {
  if (!pacer_.should_log(now_ms)) return;
  const std::string_view advice =
      cause == ShedReason::kMemory        ? "give the edge more memory, or lower `cache.ram`"
      : cause == ShedReason::kDescriptors ? "raise the limit on open files (ulimit -n, LimitNOFILE)"
                                          : "add edges or, if the machine has idle cores, raise `workers`";
  logger_.warning("the edge is overloaded and refuses requests (" + std::string(reason_token(cause)) +
                  "): " + std::string(advice));
}

void ResourceMonitor::report_metrics(stats::MetricSink& to) const {
  std::int64_t max_us = 0;
  for (const std::atomic<std::int64_t>& lag_us : lags_us_) max_us = std::max(max_us, lag_us.load());
  to.report_value(stats::SourcedMetric::kLoopLag, static_cast<double>(max_us) / 1e6);
  to.report_value(stats::SourcedMetric::kResourceUse, memory_.usage(), {"memory"});
  to.report_value(stats::SourcedMetric::kResourceUse, descriptors_, {"descriptors"});
}

}  // namespace meridian::edge::limits

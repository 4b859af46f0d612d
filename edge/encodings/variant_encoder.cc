#include "edge/encodings/variant_encoder.h"

#include <algorithm>
#include <utility>

#include "config/derived/worker_count.h"
#include "lib/base/fair_share.h"

namespace meridian::edge {
namespace {

// Queue limit for maximum-compression jobs. Each may take a second, and holds a body in memory meanwhile.
constexpr std::size_t kMaxBestJobs = 32;

bool have_same_body(const Object& one, const Object& other) {
  if (&one.original() == &other.original()) return true;
  if (one.key() != other.key()) return false;
  const std::optional<BodyEncodingInfo> first = body_encoding_info(one);
  const std::optional<BodyEncodingInfo> second = body_encoding_info(other);
  return first && second && first->digest == second->digest;
}

std::size_t max_threads(const config::EdgeConfig& config) {
  if (config.compression.threads > 0) return config.compression.threads;
  return worker_count(config);
}

}  // namespace

VariantEncoder::~VariantEncoder() {
  for (ThreadPool& pool : pools_) pool.request_stop();
}

bool VariantEncoder::submit(VariantEncodingJob order, const config::EdgeConfig& config, EventLoop& loop,
                            Done done) {
  const coding::CompressionEffort effort = order.effort;
  const bool is_best = effort == coding::CompressionEffort::kBest;
  const bool is_plain = order.variant_id.coding == coding::Coding::kPlain;
  MutexLock lock(mutex_);
  JobQueue& queue = queue_for(effort);
  auto job = std::find_if(queue.jobs.begin(), queue.jobs.end(), [&](const Job& each) {
    return each.order.variant_id == order.variant_id && have_same_body(*each.order.response, *order.response);
  });
  if (job == queue.jobs.end()) {
    // Limit the total body size of the queued jobs, because a job keeps its body in memory even after cache
    // eviction.
    std::uint64_t held_bytes = order.response->body_size();
    const std::uint32_t site = order.response->meta().site;
    std::uint64_t site_bytes = held_bytes;
    std::uint64_t site_jobs = 1;
    for (const Job& each : queue.jobs) {
      held_bytes += each.order.response->body_size();
      if (each.order.response->meta().site != site) continue;
      site_bytes += each.order.response->body_size();
      ++site_jobs;
    }
    const bool is_full =
        queue.jobs.size() >= fair_limit(is_best ? kMaxBestJobs : config.compression.queue, site_jobs) ||
        (!queue.jobs.empty() && held_bytes > fair_limit(config.cache.fill_bytes, site_bytes));
    if (is_full && !is_plain) return false;
    job = queue.jobs.insert(is_plain ? queue.jobs.begin() : queue.jobs.end(), Job{std::move(order)});
    ThreadPool& pool = pools_[static_cast<std::size_t>(effort)];
    const std::size_t threads = std::min<std::size_t>(queue.jobs.size(), is_best ? 1 : max_threads(config));
    if (threads > pool.size()) pool.resize(threads);
    pool.submit({.run = [this, &added = *job] { run_job(added); },
                 .is_urgent = is_plain,
                 .exclusion_key = std::string(job->order.response->key()),
                 .owner = site});
  }
  if (done) job->waiters.emplace_back(&loop, std::move(done));
  return true;
}

std::unique_ptr<EncodedVariantBuilder> VariantEncoder::acquire_writer(coding::CompressionEffort effort) {
  {
    MutexLock lock(mutex_);
    std::vector<std::unique_ptr<EncodedVariantBuilder>>& idle = queue_for(effort).idle_writers;
    if (!idle.empty()) {
      std::unique_ptr<EncodedVariantBuilder> writer = std::move(idle.back());
      idle.pop_back();
      return writer;
    }
  }
  return std::make_unique<EncodedVariantBuilder>(
      ram_, purges_, pages_, [this](coding::Coding coding, coding::CompressionEffort with) {
        variants_created_[static_cast<std::size_t>(coding)][static_cast<std::size_t>(with)].fetch_add(1);
      });
}

void VariantEncoder::run_job(const Job& job) {
  std::unique_ptr<EncodedVariantBuilder> writer = acquire_writer(job.order.effort);
  const Ref<const Object> variant = writer->create_variant(job.order);
  std::list<Job> ended;
  {
    MutexLock lock(mutex_);
    JobQueue& queue = queue_for(job.order.effort);
    queue.idle_writers.push_back(std::move(writer));
    ended.splice(ended.end(), queue.jobs,
                 std::find_if(queue.jobs.begin(), queue.jobs.end(),
                              [&job](const Job& each) { return &each == &job; }));
  }
  for (auto& [loop, done] : ended.front().waiters)
    loop->post([done = std::move(done), variant] { done(variant); });
}

void VariantEncoder::report_metrics(stats::MetricSink& to) const {
  for (std::size_t i = 0; i < coding::kCodings; ++i) {
    const std::string_view name = coding::coding_name(static_cast<coding::Coding>(i));
    to.report_value(stats::SourcedMetric::kFormsMade, static_cast<double>(variants_created_[i][0].load()),
                    {name, "fast"});
    to.report_value(stats::SourcedMetric::kFormsMade, static_cast<double>(variants_created_[i][1].load()),
                    {name, "best"});
  }
}

}  // namespace meridian::edge

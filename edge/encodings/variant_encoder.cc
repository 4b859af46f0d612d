#include "edge/encodings/variant_encoder.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {
namespace {

// Queue limit for maximum-compression jobs. Each may take a second, and holds a body in memory meanwhile.
constexpr std::size_t kMaxBestJobs = 32;

bool have_same_body(const Object& one, const Object& other) {
  if (&one == &other) return true;
  if (one.key() != other.key()) return false;
  const std::optional<BodyEncodingInfo> first = body_encoding_info(one);
  const std::optional<BodyEncodingInfo> second = body_encoding_info(other);
  return first && second && first->digest == second->digest;
}

std::size_t max_threads(const config::EdgeConfig& config) {
  if (config.compression.threads > 0) return config.compression.threads;
  return config.workers > 0 ? config.workers : std::max(1U, std::thread::hardware_concurrency());
}

}  // namespace

VariantEncoder::~VariantEncoder() {
  std::vector<std::thread> threads;
  {
    MutexLock lock(mutex_);
    is_ending_ = true;
    for (JobQueue& queue : queues_)
      std::move(queue.threads.begin(), queue.threads.end(), std::back_inserter(threads));
  }
  for (CondVar& changed : changed_) changed.notify_all();
  for (std::thread& thread : threads) thread.join();
}

bool VariantEncoder::submit(EncodingJob order, const config::EdgeConfig& config, EventLoop& loop, Done done) {
  const coding::CompressionEffort effort = order.effort;
  const bool is_best = effort == coding::CompressionEffort::kBest;
  const bool is_plain = order.name.coding == coding::Coding::kPlain;
  MutexLock lock(mutex_);
  JobQueue& queue = queue_for(effort);
  auto job = std::find_if(queue.jobs.begin(), queue.jobs.end(), [&](const Job& each) {
    return each.order.name == order.name && have_same_body(*each.order.response, *order.response);
  });
  if (job == queue.jobs.end()) {
    // A job holds its body in memory even after the RAM cache has evicted it and its clients have left.
    std::uint64_t held_bytes = order.response->body_size();
    for (const Job& each : queue.jobs) held_bytes += each.order.response->body_size();
    const bool is_full = queue.jobs.size() >= (is_best ? kMaxBestJobs : config.compression.queue) ||
                         (!queue.jobs.empty() && held_bytes > config.cache.fill_bytes);
    if (is_full && !is_plain) return false;
    job = queue.jobs.insert(is_plain ? queue.jobs.begin() : queue.jobs.end(), Job{std::move(order)});
    if (queue.threads.size() < std::min<std::size_t>(queue.jobs.size(), is_best ? 1 : max_threads(config)))
      queue.threads.emplace_back([this, effort] { run(effort); });
    changed_[static_cast<std::size_t>(effort)].notify_one();
  }
  if (done) job->waiters.emplace_back(&loop, std::move(done));
  return true;
}

void VariantEncoder::run(coding::CompressionEffort effort) {
  VariantWriter writer(ram_, purges_, pages_, [this](coding::Coding coding, coding::CompressionEffort with) {
    made_[static_cast<std::size_t>(coding)][static_cast<std::size_t>(with)].fetch_add(1);
  });
  while (const Job* const job = wait_for_job(effort)) finish_job(*job, writer.create_variant(job->order));
}

VariantEncoder::Job* VariantEncoder::wait_for_job(coding::CompressionEffort effort) {
  MutexLock lock(mutex_);
  std::list<Job>& jobs = queue_for(effort).jobs;
  std::vector<std::string_view> busy;
  while (!is_ending_) {
    busy.clear();
    for (const Job& job : jobs) {
      if (job.is_running) busy.push_back(job.order.response->key());
    }
    for (Job& job : jobs) {
      if (std::find(busy.begin(), busy.end(), job.order.response->key()) != busy.end()) continue;
      job.is_running = true;
      return &job;
    }
    changed_[static_cast<std::size_t>(effort)].wait(mutex_);
  }
  return nullptr;
}

void VariantEncoder::finish_job(const Job& job, const Ref<const Object>& form) {
  std::list<Job> ended;
  {
    MutexLock lock(mutex_);
    std::list<Job>& jobs = queue_for(job.order.effort).jobs;
    ended.splice(ended.end(), jobs,
                 std::find_if(jobs.begin(), jobs.end(), [&job](const Job& each) { return &each == &job; }));
  }
  // Wake a thread, because other jobs for the same response may have waited for this job.
  changed_[static_cast<std::size_t>(job.order.effort)].notify_one();
  for (auto& [loop, done] : ended.front().waiters) loop->post([done = std::move(done), form] { done(form); });
}

void VariantEncoder::report_metrics(stats::MetricSink& to) const {
  for (std::size_t i = 0; i < coding::kCodings; ++i) {
    const std::string_view name = coding::name_of(static_cast<coding::Coding>(i));
    to.set(stats::SourcedMetric::kFormsMade, static_cast<double>(made_[i][0].load()), {name, "fast"});
    to.set(stats::SourcedMetric::kFormsMade, static_cast<double>(made_[i][1].load()), {name, "best"});
  }
}

}  // namespace meridian::edge

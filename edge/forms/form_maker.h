#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <thread>
#include <vector>

#include "config/edge_config.h"
#include "edge/forms/stored_forms.h"
#include "lib/base/mutex.h"
#include "lib/net/event_loop.h"
#include "lib/stats/sourced_values.h"

namespace meridian::edge {

// The threads that make forms of stored responses for all workers. Orders for one response run one after the
// other, so each form is made once. Orders with the best effort have a thread of their own, and delay no
// others. Threads start with the first order. Thread-safe; must be destroyed before the loops that it calls.
class VariantEncoder {
 public:
  VariantEncoder(RamTier& ram, const PurgeIndex& purges, std::shared_ptr<PageFile> pages)
      : ram_(ram), purges_(purges), pages_(std::move(pages)) {}
  // Drops the orders that wait.
  ~VariantEncoder();
  VariantEncoder(const VariantEncoder&) = delete;
  VariantEncoder& operator=(const VariantEncoder&) = delete;

  // Takes the result of FormWriter::make(), on the loop that gave the order.
  using Done = std::function<void(Ref<const Object>)>;
  // `done` may be empty. Returns false if the queue is full. An order for the plain form is always taken and
  // goes first, because its client accepts nothing else.
  [[nodiscard]] bool submit(EncodingJob order, const config::EdgeConfig& config, EventLoop& loop, Done done);
  void report_metrics(stats::MetricSink& to) const;

 private:
  struct Job {
    EncodingJob order;
    std::vector<std::pair<EventLoop*, Done>> waiters = {};
    bool is_running = false;
  };
  // The jobs and threads of one effort.
  struct JobQueue {
    std::list<Job> jobs;
    std::vector<std::thread> threads;
  };
  JobQueue& queue_for(coding::CompressionEffort effort) REQUIRES(mutex_) {
    return queues_[static_cast<std::size_t>(effort)];
  }
  void run(coding::CompressionEffort effort);
  // Waits for a job and marks it as running. Returns nullptr when the threads end.
  Job* wait_for_job(coding::CompressionEffort effort);
  void finish_job(const Job& job, const Ref<const Object>& form);

  RamTier& ram_;
  const PurgeIndex& purges_;
  const std::shared_ptr<PageFile> pages_;
  std::array<std::array<std::atomic<std::uint64_t>, 2>, coding::kCodings> made_ = {};  // by coding and effort
  // Guards the jobs. Held while the list of jobs is searched or a thread starts; a job runs outside.
  Mutex mutex_;
  std::array<CondVar, 2> changed_;  // by effort
  std::array<JobQueue, 2> queues_ GUARDED_BY(mutex_);
  bool is_ending_ GUARDED_BY(mutex_) = false;
};

}  // namespace meridian::edge

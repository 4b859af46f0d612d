#pragma once

#include <atomic>
#include <cstddef>
#include <deque>
#include <span>
#include <string>
#include <vector>

#include "edge/sites/client_traffic_sampler.h"
#include "edge/sites/requested_host_sampler.h"
#include "edge/worker/client_loss_sampler.h"
#include "lib/stats/registry.h"

namespace meridian::edge {

// The counters that each worker writes and that other threads sum up. Created before the workers and
// destroyed after them. The set of counters never changes, so any thread may read it.
class WorkerCounters {
 public:
  // Client traffic is sampled by area only while `samples_traffic` is true. Both references outlive this
  // object.
  WorkerCounters(std::size_t workers, stats::MetricsRegistry& registry,
                 const std::atomic<bool>& samples_traffic)
      : host_samplers_(workers) {
    for (std::size_t i = 0; i < workers; ++i) {
      counters_.push_back(&registry.add_thread_counters());
      traffic_samplers_.emplace_back(samples_traffic);
    }
  }

  std::size_t worker_count() const { return counters_.size(); }
  stats::ThreadCounters& counters_for_worker(std::size_t worker) { return *counters_[worker]; }
  ClientTrafficSampler& traffic_sampler_for_worker(std::size_t worker) { return traffic_samplers_[worker]; }
  RequestedHostSampler& host_sampler_for_worker(std::size_t worker) { return host_samplers_[worker]; }
  // Returns the hosts that the workers have sampled since the last call.
  std::vector<std::string> take_requested_hosts() const {
    std::vector<std::string> hosts;
    for (RequestedHostSampler& sampler : host_samplers_) sampler.take_hosts(hosts);
    return hosts;
  }
  std::span<const stats::ThreadCounters* const> all_counters() const {
    return {counters_.data(), counters_.size()};
  }
  const std::deque<ClientTrafficSampler>& traffic_samplers() const { return traffic_samplers_; }
  ClientLossTotals& client_loss() { return client_loss_; }
  const ClientLossTotals& client_loss() const { return client_loss_; }

 private:
  ClientLossTotals client_loss_;
  std::vector<stats::ThreadCounters*> counters_;
  std::deque<ClientTrafficSampler> traffic_samplers_;
  mutable std::vector<RequestedHostSampler> host_samplers_;
};

}  // namespace meridian::edge

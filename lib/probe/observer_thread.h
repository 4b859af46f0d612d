#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "lib/base/mutex.h"
#include "lib/probe/observer.h"

namespace meridian::probe {

// Observes regions on a thread of its own, so that neither requests nor a slow disk delay the clock by which
// a region counts as slow. The thread begins when the fleet's document first has `health`. Created and
// destroyed on the main thread.
class ObserverThread {
 public:
  struct Dependencies {
    std::string program;
    std::string self;
    std::function<std::uint64_t()> lost_requests;  // see Observer; on the thread
    std::function<void()> changed;                 // a region's state or faults have changed; on the thread
    std::function<void(const std::string&)> say;   // any thread
    // Takes what it has found, after each probe; on the thread. May be empty.
    std::function<void(const std::vector<RegionObserver::RegionStatus>&)> on_results = {};
  };
  explicit ObserverThread(Dependencies parts) : parts_(std::move(parts)) {}
  ~ObserverThread() { stop(); }
  ObserverThread(const ObserverThread&) = delete;
  ObserverThread& operator=(const ObserverThread&) = delete;

  // The settings from the configuration in force.
  struct Settings {
    health::HealthCheckRules rules;
    std::shared_ptr<const OutboundAddressRules> reach;
    std::map<std::string, std::vector<SocketAddress>> region_addresses;
    std::map<std::string, std::vector<std::string>> region_host_names = {};
    std::shared_ptr<const SiteDirectory::Sites> sites = {};
  };
  // On the main thread. With nullopt, regions are not observed.
  void configure(std::optional<Settings> settings) EXCLUDES(mutex_);
  // Any thread.
  void set_edges(std::vector<ObservedEdge> edges) EXCLUDES(mutex_);
  void set_nodes(std::vector<health::ObserverCandidate> nodes) EXCLUDES(mutex_);
  // The observer's results; nothing while regions are not to be observed. Any thread.
  std::optional<std::vector<RegionObserver::RegionStatus>> region_statuses() const EXCLUDES(mutex_);
  // On the main thread. Nothing is called any more.
  void stop();

 private:
  [[nodiscard]] Result<void> start();
  void post_config_update() EXCLUDES(mutex_);
  void apply_pending_config() EXCLUDES(mutex_);
  void publish_results() EXCLUDES(mutex_);

  const Dependencies parts_;
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<RegionObserver> observer_;  // nullptr: it has nothing to do
  // Guards the thread's orders and its results. Held while they are copied.
  mutable Mutex mutex_;
  ObserverConfig config_ GUARDED_BY(mutex_);
  bool is_on_ GUARDED_BY(mutex_) = false;
  std::vector<RegionObserver::RegionStatus> region_statuses_ GUARDED_BY(mutex_);
  bool has_loop_ GUARDED_BY(mutex_) = false;
  bool has_pending_config_ GUARDED_BY(mutex_) = false;  // that the thread has not taken yet
  std::thread thread_;
};

// The observations alone.
std::vector<wire::Observation> observations(const std::vector<RegionObserver::RegionStatus>& seen);

}  // namespace meridian::probe

#pragma once

#include <cstdint>
#include <memory>

#include "edge/limits/site_load_table.h"
#include "lib/net/loop/event_loop.h"

namespace meridian::edge::limits {

// Measures the thread's CPU time for a synchronous part of a request, and charges the site's ProcessorShare.
class WorkTimer {
 public:
  void attach(const EventLoop& loop, SiteLoadTable& sites) {
    loop_ = &loop;
    sites_ = &sites;
  }
  // Does nothing if the timer is running.
  void start(const std::shared_ptr<SiteLoad>& site);
  // Returns true if start() has ever been called. That is cheaper to test than the site.
  bool has_run() const { return has_run_; }
  // Returns true if the timer is running or `work` is costly.
  bool needs_stop(const WorkBudget& work) const { return work.spent() >= stop_from_units_; }
  // `site` has spent `work`. It is nullptr if the request has ended.
  void stop(SiteLoad* site, const WorkBudget& work);

 private:
  std::uint64_t stop_from_units_ = ProcessorShare::kCostlyUnits;
  const EventLoop* loop_ = nullptr;
  SiteLoadTable* sites_ = nullptr;
  std::shared_ptr<SiteLoad> running_for_;
  std::int64_t started_us_ = 0;
  std::int64_t started_mono_us_ = 0;
  bool has_run_ = false;
};

}  // namespace meridian::edge::limits

#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/net/event_loop.h"
#include "origin/upstream/health_board.h"
#include "origin/upstream/health_check.h"

namespace meridian::upstream {

// Probes every server of a HealthBoard for as long as a group uses it. On one loop.
class HealthProber {
 public:
  // `say`: for operators. All outlive the prober.
  HealthProber(EventLoop& loop, Resolver& resolver, ServerHealthRegistry& registry,
               std::function<void(const std::string&)> say);
  HealthProber(const HealthProber&) = delete;
  HealthProber& operator=(const HealthProber&) = delete;

  // Looks for servers that have come or gone; it also does so by itself, each kLookMs.
  void sync_checks();

 private:
  static constexpr std::int64_t kSyncIntervalMs = 1000;
  void update_min_intervals();
  void log_health_change(const ServerHealth& health);

  EventLoop& loop_;
  Resolver& resolver_;
  ServerHealthRegistry& registry_;
  const std::function<void(const std::string&)> say_;
  std::vector<std::unique_ptr<HealthCheck>> checks_;
  Timer timer_;
};

}  // namespace meridian::upstream

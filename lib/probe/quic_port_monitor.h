#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "lib/probe/periodic_prober.h"
#include "lib/probe/quic_probe.h"

namespace meridian::probe {

// Probes one UDP port periodically, with the interval, timeout, `fall` and `rise` of the health rules. Runs
// on one event loop.
class QuicPortMonitor {
 public:
  // `context` must outlive the monitor. `changed` is called when reachability() changes, and must not destroy
  // the monitor.
  QuicPortMonitor(const SharedProbeSettings& context, std::string host, std::uint16_t port,
                  std::function<void()> changed);
  QuicPortMonitor(const QuicPortMonitor&) = delete;
  QuicPortMonitor& operator=(const QuicPortMonitor&) = delete;

  // Returns nullopt until the probes have a clear result.
  std::optional<QuicReachability> reachability() const { return reachability_; }
  // Returns the monotonic time and the error of the probe that last changed reachability().
  std::int64_t since_ms() const { return since_ms_; }
  const std::string& error() const { return error_; }

 private:
  void start_probe();
  void on_outcome(const QuicProbe::Outcome& outcome);

  const SharedProbeSettings& context_;
  const std::string host_;
  const std::uint16_t port_;
  const std::function<void()> changed_;
  health::ProbeState history_;
  std::optional<QuicReachability> reachability_;
  std::int64_t since_ms_ = 0;
  std::string error_;
  std::shared_ptr<Resolver> resolver_;  // outlives `probe_`, even if the context gets another resolver
  std::optional<QuicProbe> probe_;
  Timer timer_;
};

}  // namespace meridian::probe

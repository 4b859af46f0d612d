#include "lib/probe/quic_port_monitor.h"

#include <utility>

namespace meridian::probe {

QuicPortMonitor::QuicPortMonitor(const SharedProbeSettings& context, std::string host, std::uint16_t port,
                                 std::function<void()> changed)
    : context_(context),
      host_(std::move(host)),
      port_(port),
      changed_(std::move(changed)),
      history_(context.rules),
      timer_(context.loop, [this] { start_probe(); }) {
  timer_.arm(1);
}

void QuicPortMonitor::start_probe() {
  probe_.reset();
  resolver_ = context_.resolver;
  probe_.emplace(context_.loop, *resolver_, host_, port_, context_.rules.timeout_ms,
                 [this](const QuicProbe::Outcome& outcome) { on_outcome(outcome); });
}

void QuicPortMonitor::on_outcome(const QuicProbe::Outcome& outcome) {
  timer_.arm(context_.rules.interval_ms);
  QuicReachability next = outcome.reachability;
  if (next != QuicReachability::kNotProbed) {
    history_.set_rules(context_.rules);
    history_.record_probe({.status = next == QuicReachability::kAnswering ? 200 : 0});
    if (!history_.is_state_known()) return;
    next = history_.state() == wire::RegionHealthState::kUp ? QuicReachability::kAnswering
                                                            : QuicReachability::kUnreachable;
  }
  if (std::exchange(reachability_, next) == next) return;
  since_ms_ = context_.loop.clock().mono_ms();
  error_ = outcome.error;
  changed_();
}

}  // namespace meridian::probe

#include "edge/server/quic_port_retrier.h"

#include <algorithm>

namespace meridian::edge {

QuicPortRetrier::QuicPortRetrier(EventLoop& loop, const ActiveSites& sites, Listeners& listeners,
                                 WorkerPool& workers)
    : sites_(sites), listeners_(listeners), workers_(workers), timer_(loop, [this] { retry(); }) {
  schedule_retry();
}

void QuicPortRetrier::schedule_retry() {
  constexpr std::int64_t kIntervalMs = 500;
  const std::vector<BoundListener>& active = *listeners_.active_listeners();
  if (std::any_of(active.begin(), active.end(),
                  [](const BoundListener& each) { return each.awaits_quic_port(); }))
    timer_.arm(kIntervalMs);
}

void QuicPortRetrier::retry() {
  if (const Listeners::Set retired = listeners_.open_awaited_quic_ports())
    workers_.reload(sites_.site_table(), listeners_.active_listeners(), retired);
  schedule_retry();
}

}  // namespace meridian::edge

#pragma once

#include "edge/listen/listeners.h"
#include "edge/server/active_sites.h"
#include "edge/worker/worker_pool.h"

namespace meridian::edge {

// Starts HTTP/3 on the listeners whose UDP port was in use at the start, as soon as the port is free. A
// stopped edge keeps that port until it has drained. Main thread only.
class QuicPortRetrier {
 public:
  QuicPortRetrier(EventLoop& loop, const ActiveSites& sites, Listeners& listeners, WorkerPool& workers);

 private:
  void schedule_retry();
  void retry();

  const ActiveSites& sites_;
  Listeners& listeners_;
  WorkerPool& workers_;
  Timer timer_;
};

}  // namespace meridian::edge

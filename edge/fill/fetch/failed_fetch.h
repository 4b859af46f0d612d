#pragma once

#include <utility>

#include "edge/fill/fetch/unstarted_fetch.h"
#include "lib/net/loop/event_loop.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// A fetch that sends nothing and reports an error, in a later iteration of the event loop.
class FailedFetch final : public UnstartedFetch {
 public:
  FailedFetch(EventLoop& loop, Error error, upstream::FetchHandler& handler)
      : error_(std::move(error)), handler_(handler), report_(loop, [this] { report(); }) {
    report_.schedule();
  }

 private:
  void report() {
    const Error error = error_;  // the handler may destroy this object
    handler_.on_error(error);
  }

  const Error error_;
  upstream::FetchHandler& handler_;
  DeferredCall report_;
};

}  // namespace meridian::edge

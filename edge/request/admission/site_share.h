#pragma once

#include "edge/fill/loop_context.h"
#include "edge/request/request_state.h"

namespace meridian::edge {

// Charges one request to its site, and decides whether the site's share of the worker covers it
// (docs/operate/fairness.md).
class SiteShare {
 public:
  SiteShare(LoopContext& context, const RequestState& request_state)
      : context_(context), request_state_(request_state) {}

  // Returns true if the request is shed before the cache lookup. Call only while the worker is overloaded.
  bool should_shed_request();
  // Counts the request as forwarded until reset(). Returns false if its site holds too many connections.
  bool begin_forwarding();
  // Returns true if the request must not start a fetch.
  bool should_shed_fetch();
  // Counts the socket of the request's own fetch.
  void count_origin_socket();
  // Makes a refused client give up its connection if other sites may need it.
  void close_connection_if_short();
  // Call before RequestState::reset().
  void reset() {
    if (is_forwarded_) end_forwarding();
  }

 private:
  limits::SiteLoad& site_load() const { return *request_state_.worker_site_state().load; }
  bool should_shed(double overall);
  void end_forwarding();

  LoopContext& context_;
  const RequestState& request_state_;
  bool is_forwarded_ = false;
  bool has_origin_socket_ = false;
  bool fetches_without_memory_ = false;
};

}  // namespace meridian::edge

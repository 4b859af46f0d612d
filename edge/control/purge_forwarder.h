#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "edge/control/control_state.h"
#include "edge/control/event_stream_client.h"
#include "lib/net/loop/event_loop.h"
#include "lib/nodes/control_node_clients.h"
#include "lib/wire/purge.h"

namespace meridian::edge {

// A purge that a client has requested at this edge.
struct ForwardedPurge {
  wire::Purge purge;
  std::string idempotency_key;  // idempotency key, the same for every retry; 1 to 128 visible characters
  std::string client;           // the client's name in the audit log
};

// Forwards client purges to the control plane, so that they apply to the whole fleet, and completes when this
// edge has applied them. If a node does not respond, retries at the next node with the same idempotency key,
// so that the purge is logged only once. Used on one event loop.
class PurgeForwarder {
 public:
  struct Options {
    std::int64_t wait_ms = 5000;     // timeout for the whole purge request
    std::int64_t attempt_ms = 2000;  // timeout for one attempt at one node
    std::size_t max_pending = 1000;  // maximum purges in flight
  };
  // The outcome of a purge.
  struct PurgeResult {
    enum class Kind : std::uint8_t {
      kApplied,  // applied at this edge
      kLogged,   // committed to the log, but not applied at this edge in time
      kRefused,  // the control plane refused the purge; see `why`
      kUnknown,  // no node has answered; the purge may still take effect
      kTooMany,  // too many purges are waiting
    };
    Kind kind = Kind::kUnknown;
    std::uint64_t seq = 0;
    int status = 0;  // for kRefused: the node's HTTP status
    std::string why;
    bool repeated = false;  // for kApplied: the idempotency key had been used before
  };
  using Done = std::function<void(const PurgeResult&)>;

  PurgeForwarder(EventLoop& loop, ControlNodeClients& servers, EventStreamClient& link, ControlState& state,
                 const Options& options);
  ~PurgeForwarder();
  PurgeForwarder(const PurgeForwarder&) = delete;
  PurgeForwarder& operator=(const PurgeForwarder&) = delete;

  void forward_purge(ForwardedPurge forwarded, Done done);
  // Completes the purges that are now durable here. Call when the control state has applied events.
  void on_events_applied();
  // Completes all pending purges as kUnknown with the reason `why`. Call when no more events will be applied.
  void fail_all_pending(const std::string& why);
  std::size_t pending_count() const { return pending_.size(); }

 private:
  struct PendingPurge {
    ForwardedPurge request;
    Done done;
    std::size_t tries = 0;
    std::size_t server = 0;            // the node of the last attempt
    std::uint64_t seq_at_attempt = 0;  // this edge's log position when the last attempt was sent
    std::uint64_t seq = 0;             // the purge's sequence number; 0 until it is known to be logged
    bool repeated = false;
    std::unique_ptr<AsyncOperation> running;
    std::unique_ptr<Timer> deadline;
    std::unique_ptr<Timer> again;
  };
  using PendingIterator = std::list<PendingPurge>::iterator;
  void send_attempt(PendingIterator pending);
  void on_response(PendingIterator pending, const Result<http::ClientResponse>& answer);
  void complete_purge(PendingIterator pending, PurgeResult answer);

  EventLoop& loop_;
  ControlNodeClients& servers_;
  EventStreamClient& link_;
  ControlState& state_;
  const Options options_;
  std::list<PendingPurge> pending_;
};

}  // namespace meridian::edge

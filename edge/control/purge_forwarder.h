#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>

#include "edge/control/control_servers.h"
#include "edge/control/control_state.h"
#include "edge/control/stream_link.h"
#include "lib/net/event_loop.h"
#include "lib/wire/purge.h"

namespace meridian::edge {

// A purge that a client has requested at this edge.
struct ForwardedPurge {
  wire::Purge purge;
  std::string key;     // the idempotency key, the same for every repetition: 1 to 128 visible characters
  std::string client;  // the client's name in the audit log
};

// Forwards purges of this edge's clients to the control plane, so that they apply to the whole fleet, and
// answers when this edge itself has applied them. If a node does not answer, the next one receives the same
// purge with the same idempotency key, so that it is logged only once. On its loop.
class PurgeForwarder {
 public:
  struct Options {
    std::int64_t wait_ms = 5000;     // for the whole request
    std::int64_t attempt_ms = 2000;  // for one node
    std::size_t max_pending = 1000;  // under way
  };
  // The outcome of a purge.
  struct PurgeResult {
    enum class Kind : std::uint8_t {
      kApplied,  // in force here
      kLogged,   // in the log, but not in force at this edge in time
      kRefused,  // the control plane refused the purge; see `why`
      kUnknown,  // no node has answered; the purge may still take effect
      kTooMany,  // too many purges are waiting
    };
    Kind kind = Kind::kUnknown;
    std::uint64_t seq = 0;
    int status = 0;  // of kRefused: the node's
    std::string why;
    bool repeated = false;  // of kApplied: its key had been used before
  };
  using Done = std::function<void(const PurgeResult&)>;

  PurgeForwarder(EventLoop& loop, ControlServers& servers, EventStreamClient& link, ControlState& state,
                 const Options& options);
  ~PurgeForwarder();
  PurgeForwarder(const PurgeForwarder&) = delete;
  PurgeForwarder& operator=(const PurgeForwarder&) = delete;

  void purge(ForwardedPurge forwarded, Done done);
  // Call this when the control state has applied events.
  void on_events_applied();
  // Call this when no more events will be applied. All waiting clients are told that the outcome is unknown,
  // and why.
  void fail_all_pending(const std::string& why);
  std::size_t pending_count() const { return pending_.size(); }

 private:
  struct PendingPurge {
    ForwardedPurge request;
    Done done;
    std::size_t tries = 0;
    std::size_t first_server = 0;
    std::uint64_t seq_at_attempt = 0;  // the last seq that this edge had applied at the last attempt
    std::uint64_t seq = 0;             // 0: not known to be logged
    bool repeated = false;
    std::unique_ptr<Operation> running;
    std::unique_ptr<Timer> deadline;
    std::unique_ptr<Timer> again;
  };
  using PendingIterator = std::list<PendingPurge>::iterator;
  void send_attempt(PendingIterator pending);
  void on_response(PendingIterator pending, const Result<http::ClientResponse>& answer);
  void finish(PendingIterator pending, PurgeResult answer);

  EventLoop& loop_;
  ControlServers& servers_;
  EventStreamClient& link_;
  ControlState& state_;
  const Options options_;
  std::list<PendingPurge> pending_;
};

}  // namespace meridian::edge

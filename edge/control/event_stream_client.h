#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "edge/control/control_state.h"
#include "lib/base/logger.h"
#include "lib/net/loop/event_loop.h"
#include "lib/nodes/control_node_clients.h"
#include "lib/recovery/hold_reporter.h"
#include "lib/wire/event_stream_parser.h"

namespace meridian::edge {

// Follows the event stream of one control node (`GET /v1/stream`), and switches to the next node when the
// stream ends, goes silent, or sends invalid data. Events that arrive in one event loop iteration are applied
// together with one journal append; more events accumulate during that write.
//
// Used on one event loop.
class EventStreamClient {
 public:
  struct Options {
    std::int64_t timeout_ms = 5000;
    std::int64_t silence_ms = 15'000;
    std::int64_t max_backoff_ms = 10'000;
  };
  struct Counts {
    std::uint64_t connects = 0;  // streams established
    std::uint64_t ends = 0;      // established streams that ended
    std::uint64_t failures = 0;  // failed connection attempts
    std::uint64_t gaps = 0;      // streams closed because an event was missing or out of sequence
    std::uint64_t broken = 0;    // streams closed because of malformed data
    std::uint64_t events = 0;    // events applied, excluding heartbeats
  };
  // `on_events_applied` is called after events were applied.
  EventStreamClient(EventLoop& loop, ControlNodeClients& servers, ControlState& state, const Options& options,
                    std::function<void()> on_events_applied, Logger logger,
                    std::function<void()> on_refused = nullptr);
  ~EventStreamClient();
  EventStreamClient(const EventStreamClient&) = delete;
  EventStreamClient& operator=(const EventStreamClient&) = delete;

  // Reopens the stream from the current position. Call when the state was reset to the end of its journal, or
  // when the edge has a new certificate.
  void reopen_stream();
  // Reopens the stream at the given node. Does nothing if a stream to that node is already being established.
  void reopen_stream(std::size_t server);

  // Cuts the reconnect backoff short, because `server` is reachable again.
  void skip_backoff(std::size_t server) {
    if (stream_ == nullptr && retry_.is_armed()) reopen_stream(server);
  }

  // Returns true if the stream is open and has reached this edge's log position.
  bool is_open_and_caught_up() const { return is_up_; }
  // Returns false if the last heartbeat came from a node that cannot reach its store.
  bool is_node_current() const { return is_node_current_; }
  // Returns the URL of the node that the edge follows, or followed last.
  std::string current_node_url() const { return servers_.url(server_); }
  std::size_t server_index() const { return server_; }
  // Returns the reason why the last stream ended, or "" while the stream is up.
  const std::string& down_reason() const { return down_reason_; }
  // Returns the arrival time of the last event on the event loop's clock, or 0 if no event has arrived.
  std::int64_t last_event_ms() const { return last_event_ms_; }
  // Returns the highest sequence number that any node has sent.
  std::uint64_t highest_seq_seen() const { return highest_seq_seen_; }
  const Counts& counts() const { return counts_; }

 private:
  void connect();
  void on_head(const http::ResponseHead& head);
  void on_bytes(std::string_view bytes);
  void apply_pending_events();
  void on_hold_answer(const recovery::HoldAnswer& answer);
  void close_and_reconnect(std::string why, bool for_next);

  EventLoop& loop_;
  ControlNodeClients& servers_;
  ControlState& state_;
  const Options options_;
  const std::function<void()> on_events_applied_;
  // Called when a node rejects this edge's certificate, or the edge rejects the node's.
  const std::function<void()> on_refused_;
  const Logger logger_;
  recovery::HoldReporter hold_reporter_;
  std::size_t server_ = 0;
  std::unique_ptr<AsyncOperation> stream_;
  std::unique_ptr<wire::EventStreamParser> lines_;
  std::vector<wire::ControlStreamEvent> pending_;
  bool is_answered_ = false;
  // The log position from which the stream was requested; cleared when its first event arrives.
  std::optional<LogPosition> asked_from_;
  bool is_lost_ = false;  // the node's log lacks `asked_from_`
  bool is_node_current_ = true;
  bool is_up_ = false;
  bool wants_snapshot_ = false;
  std::uint64_t tries_ = 0;  // connection attempts since the last stable stream
  std::string down_reason_ = "no node has been asked yet";
  std::string logged_reason_;
  std::int64_t last_event_ms_ = 0;
  std::uint64_t highest_seq_seen_ = 0;
  Counts counts_;
  DeferredCall deferred_apply_;
  Timer retry_;
  Timer stable_timer_;
  // Timer for requesting a snapshot of the full state, which replaces the events accumulated in the journal.
  Timer snapshot_timer_;
};

}  // namespace meridian::edge

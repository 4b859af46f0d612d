#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "edge/control/control_servers.h"
#include "edge/control/control_state.h"
#include "lib/net/event_loop.h"
#include "lib/wire/event_lines.h"

namespace meridian::edge {

// Follows the event stream of one of several nodes (`GET /v1/stream`), and switches to the next node when the
// stream ends, is silent, or sends invalid data. All events that arrive in one turn of the loop are applied
// together, with one append to the journal. While that waits for the disk, more events accumulate.
//
// On its loop; owns nothing but its stream.
class EventStreamClient {
 public:
  struct Options {
    std::int64_t timeout_ms = 5000;
    std::int64_t silence_ms = 15'000;
    std::int64_t max_backoff_ms = 10'000;
  };
  struct Counts {
    std::uint64_t connects = 0;  // streams that were answered
    std::uint64_t ends = 0;      // of such streams
    std::uint64_t failures = 0;  // failed attempts
    std::uint64_t gaps = 0;      // streams closed because an event was missing or did not follow
    std::uint64_t broken = 0;    // streams closed because of malformed data
    std::uint64_t events = 0;    // applied, without heartbeats
  };
  // `on_taken` is called after events were applied, `say` with messages for the operator.
  EventStreamClient(EventLoop& loop, ControlServers& servers, ControlState& state, const Options& options,
                    std::function<void()> on_events_applied, std::function<void(const std::string&)> say,
                    std::function<void()> on_refused = nullptr);
  ~EventStreamClient();
  EventStreamClient(const EventStreamClient&) = delete;
  EventStreamClient& operator=(const EventStreamClient&) = delete;

  // Requests the stream again from the current position: because the state has gone back to the end of its
  // journal, or because the edge has a new certificate.
  void reopen_stream();
  // The same at this node, unless such a request is already running.
  void reopen_stream(std::size_t server);

  // This node can be reached again. A link that pauses after failures asks it at once.
  void skip_backoff(std::size_t server) {
    if (stream_ == nullptr && retry_.armed()) reopen_stream(server);
  }

  // Whether the open stream has delivered an event.
  bool is_up() const { return is_up_; }
  // The node that the edge follows, or followed last.
  const std::string& server() const { return servers_.url(server_); }
  std::size_t server_index() const { return server_; }
  http::Client& client() { return servers_.client_at(server_); }
  // The reason why the last stream ended; empty while there is one.
  const std::string& down_reason() const { return down_reason_; }
  std::int64_t last_event_ms() const { return last_event_ms_; }  // by the loop's clock; 0: none ever
  // The largest seq that any node has named.
  std::uint64_t highest_seq_seen() const { return highest_seq_seen_; }
  const Counts& counts() const { return counts_; }

 private:
  void connect();
  void on_head(const http::ResponseHead& head);
  void on_bytes(std::string_view bytes);
  void apply_pending_events();
  void close_and_reconnect(std::string why, bool for_next);

  EventLoop& loop_;
  ControlServers& servers_;
  ControlState& state_;
  const Options options_;
  const std::function<void()> on_events_applied_;
  // A node has refused this edge's certificate, or the edge the node's.
  const std::function<void()> on_refused_;
  const std::function<void(const std::string&)> say_;
  std::size_t server_ = 0;
  std::unique_ptr<Operation> stream_;
  std::unique_ptr<wire::EventStreamParser> lines_;
  std::vector<wire::Event> pending_;
  bool is_answered_ = false;
  std::optional<LogPosition> asked_from_;  // the position in the request whose answer is expected next
  bool is_up_ = false;
  bool wants_snapshot_ = false;
  std::uint64_t tries_ = 0;  // since the last stream that lasted
  std::string down_reason_ = "no node has been asked yet";
  std::string logged_reason_;
  std::int64_t last_event_ms_ = 0;
  std::uint64_t highest_seq_seen_ = 0;
  Counts counts_;
  DeferredCall deferred_apply_;
  Timer retry_;
  Timer stable_timer_;
  Timer snapshot_timer_;  // the journal
};

}  // namespace meridian::edge

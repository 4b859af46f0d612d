#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "edge/control/control_state.h"
#include "edge/tiers/ssd/disk.h"
#include "lib/http/endpoints/client.h"

namespace meridian::edge {

// Announces this edge's clean stop and its return to the control plane (docs/internals/purge-index.md).
// Purges do not wait for a stopped edge. The stop is therefore saved to disk first, and the next process
// revalidates every cached response until it has applied the log up to its return. Used on one event loop;
// blocks on disk I/O.
class StopNotifier {
 public:
  struct Dependencies {
    EventLoop& loop;
    ssd::Disk& disk;
    ControlState& state;
    std::string folder;
    std::function<std::vector<std::size_t>()> nodes;
    std::function<std::unique_ptr<AsyncOperation>(std::size_t node, http::ClientRequest,
                                                  http::HttpClient::Done)>
        send;
    std::function<bool()> is_stream_up;
    std::function<void()> on_trust_changed;  // see ControlState::is_listed_as_stopped()
  };
  // Reads the saved stop, so create the notifier before the first request is served.
  explicit StopNotifier(Dependencies deps);

  // Call when this process takes over the journal, because its last owner may have stopped since the start.
  void load_saved_stop();
  // Advances the return. Call after the event stream has delivered anything.
  void on_events_applied();
  // Prepares for a kill during the drain. From `limit_ms` after the first call, this process and the next one
  // behave as after a recorded stop. Returns the rest of that time, or 0 if nothing is promised.
  std::uint64_t promise_stop(std::uint64_t limit_ms);
  // Call after the last request. `started_ms` is the process's start time, as in its reports. Calls `done`
  // once every node has answered or timed out.
  void announce_stop(std::int64_t started_ms, std::function<void()> done);

 private:
  using Response = Result<http::ClientResponse>;
  struct Stop {
    std::int64_t started_ms = 0, repeat_until_ms = 0;
    std::function<void()> done;  // empty until announce_stop()
    bool must_repeat = false;
  };
  std::uint64_t log_position() const;
  // Erases an unrecorded stop if this start is a restart.
  std::optional<std::uint64_t> take_saved_stop() const;
  // Returns true if the text is on disk.
  bool save_stop(std::string_view text) const;
  void set_listed_as_stopped(bool is_listed);
  void send_to_all_nodes(const http::ClientRequest& request, const http::HttpClient::Done& on_response);
  void send_stop_notice();
  void announce_return();
  void on_return_response(const Response& response);

  const Dependencies deps_;
  const std::string path_;
  // These log positions include the era. The first is set while the log may list this edge as stopped.
  std::optional<std::uint64_t> stopped_at_;
  std::optional<std::uint64_t> returned_at_;
  std::optional<std::int64_t> promised_ms_;
  Stop stop_;
  std::vector<std::unique_ptr<AsyncOperation>> requests_;
  std::size_t unanswered_ = 0;
  std::size_t older_nodes_ = 0;  // nodes whose release records no stops
  Timer deadline_;
  Timer pause_;
  Timer conflict_pause_;
};

}  // namespace meridian::edge

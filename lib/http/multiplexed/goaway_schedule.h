#pragma once

#include <algorithm>
#include <cstdint>

namespace meridian::http {

// The times of a graceful shutdown in two steps (RFC 9113 section 6.8, RFC 9114 section 5.2). The first
// GOAWAY tells the client to stop opening streams. The second one names the last stream, when the requests in
// flight have arrived.
//
// A connection with a WebSocket delays the first one until shortly before the server stops, because Firefox
// closes its WebSockets on it.
class GoawaySchedule {
 public:
  enum class Action : std::uint8_t { kWait, kSendNotice, kSendFinal };

  void begin_now() { begin_by(0); }
  void begin_for_shutdown(std::int64_t now_ms, std::int64_t left_ms) {
    // This margin lets the requests beside a WebSocket finish.
    constexpr std::int64_t kMarginMs = 3000;
    begin_by(now_ms + left_ms - std::min(kMarginMs, left_ms / 2));
  }
  // Ends the wait for requests in flight.
  void on_notice_acknowledged() {
    if (state_ == State::kAnnounced) deadline_ms_ = 0;
  }
  bool has_begun() const { return state_ != State::kNone; }
  bool is_notice_pending() const { return state_ == State::kWanted; }
  bool is_complete() const { return state_ == State::kFinal; }
  bool is_in_progress() const { return has_begun() && !is_complete(); }
  std::int64_t deadline_ms() const { return deadline_ms_; }

  // Returns the next step of a shutdown in progress. `wait_ms` is the longest time between the two frames.
  Action advance(std::int64_t now_ms, bool has_websocket, std::int64_t wait_ms) {
    if (state_ == State::kWanted && (now_ms >= deadline_ms_ || !has_websocket)) {
      state_ = State::kAnnounced;
      deadline_ms_ = now_ms + wait_ms;
      return Action::kSendNotice;
    }
    if (now_ms < deadline_ms_) return Action::kWait;
    state_ = State::kFinal;
    return Action::kSendFinal;
  }

 private:
  enum class State : std::uint8_t { kNone, kWanted, kAnnounced, kFinal };
  void begin_by(std::int64_t deadline_ms) {
    if (state_ > State::kWanted) return;
    deadline_ms_ = state_ == State::kNone ? deadline_ms : std::min(deadline_ms_, deadline_ms);
    state_ = State::kWanted;
  }

  State state_ = State::kNone;
  std::int64_t deadline_ms_ = 0;
};

}  // namespace meridian::http

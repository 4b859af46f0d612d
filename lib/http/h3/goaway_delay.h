#pragma once

#include <algorithm>
#include <cstdint>

namespace meridian::http::h3 {

// Chooses the moment of a connection's first GOAWAY. Chromium and curl fail a request for which they have
// chosen the connection, but not yet opened a stream, when that frame arrives. It therefore waits for the
// first request, and then for a pause between requests.
class GoawayDelay {
 public:
  static constexpr std::int64_t kPauseMs = 250;
  static constexpr std::int64_t kMaxWaitMs = 2000;

  explicit GoawayDelay(std::int64_t connected_ms) : quiet_from_ms_(connected_ms + kMaxWaitMs) {}

  void on_request(std::int64_t now_ms) { quiet_from_ms_ = now_ms + kPauseMs; }
  void end_by(std::int64_t deadline_ms) { deadline_ms_ = std::min(deadline_ms_, deadline_ms); }
  // Returns the time from which the frame may be sent. The first call starts the longest wait.
  std::int64_t due_ms(std::int64_t now_ms) {
    end_by(now_ms + kMaxWaitMs);
    return std::min(quiet_from_ms_, deadline_ms_);
  }

 private:
  std::int64_t quiet_from_ms_;
  std::int64_t deadline_ms_ = INT64_MAX;
};

}  // namespace meridian::http::h3

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "lib/http/h2/connection_context.h"
#include "lib/http/multiplexed/write_progress_tracker.h"

namespace meridian::http::h2 {

// The write side of an HTTP/2 client connection: chooses the write size, monitors the client's progress and
// performs the lingering close. Owned by its connection.
class ClientSocket {
 public:
  explicit ClientSocket(ConnectionContext& context) : context_(context) {}

  // Serializes the session's pending frames and writes them. Returns true if the socket accepted everything
  // and more is ready.
  bool write_frames();
  void on_writable() { is_full_ = false; }
  void mark_broken() { is_broken_ = true; }
  bool is_broken() const { return is_broken_; }
  // Returns false while too much output is queued. The connection then stops reading, which applies
  // backpressure to a client that does not read its responses.
  bool may_read() const;
  bool is_send_window_closed() const;
  // Updates progress tracking and poll events after the writes of an event loop iteration. `waits_for_window`
  // is true if a response is blocked on the connection window.
  void update_write_timeout_and_polling(bool waits_for_window);
  // Fails the connection if the client has stalled or reads less than `min_bytes` per second.
  void enforce_write_timeout(std::uint64_t min_bytes);

  // Performs a lingering close after the last frame: sends FIN, then discards input for a while. An immediate
  // close would answer the client's next frame with RST, which may overtake the last response. Returns false
  // when it is time to close.
  bool continue_lingering_close();
  void count_discarded_input(std::size_t bytes) { dropped_bytes_ += bytes; }

 private:
  void adapt_write_size_to_rtt();
  std::size_t newly_acknowledged_bytes();

  ConnectionContext& context_;
  WriteProgressTracker progress_;
  std::uint64_t written_bytes_ = 0;  // bytes written since the last update_write_timeout_and_polling()
  std::uint64_t seen_body_bytes_ = 0;
  std::size_t unacked_bytes_sample_ = 0;
  std::size_t dropped_bytes_ = 0;
  std::int64_t next_rtt_check_ms_ = 0;  // earliest time of the next RTT check
  std::int64_t ended_ms_ = 0;           // when FIN was sent; 0 if not yet
  std::int64_t linger_ms_ = 0;          // deadline of the lingering close
  bool has_high_rtt_ = false;
  bool is_full_ = false;
  bool is_broken_ = false;
};

}  // namespace meridian::http::h2

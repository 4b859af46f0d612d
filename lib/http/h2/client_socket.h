#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>

#include "lib/http/h2/client_link.h"
#include "lib/http/h2/progress.h"

namespace meridian::http::h2 {

// Writes the frames of a client's connection: how many at a time, whether the client takes them, and how the
// connection ends. Owned by its connection.
class ClientSocket {
 public:
  explicit ClientSocket(ConnectionContext& link) : link_(link) {}

  // Frames what the session has, and writes it. True: the socket has taken all, and more is there.
  bool write_frames();
  void on_writable() { is_full_ = false; }
  void mark_broken() { is_broken_ = true; }
  bool is_broken() const { return is_broken_; }
  // Whether to read from the client: not while the client does not read its responses.
  bool may_read() const;
  bool is_send_window_closed() const;
  // After the sends of a turn. `waits_for_window`: a response waits for the connection's window.
  void update_after_writes(bool waits_for_window);
  // Breaks the connection if the client takes too little. `least_bytes`: in a second.
  void check_progress(std::uint64_t min_bytes);

  // After the last frame. A close would make the kernel answer the client's next frame with RST, which may
  // overtake the last response. So FIN goes first, and input is dropped for a while. False: time to close.
  bool continue_lingering_close();
  void count_discarded_input(std::size_t bytes) { dropped_bytes_ += bytes; }

 private:
  void adapt_write_size_to_rtt();
  std::size_t newly_acknowledged_bytes();

  ConnectionContext& link_;
  WriteProgress progress_;
  std::uint64_t written_bytes_ = 0;  // since settle()
  std::uint64_t seen_body_bytes_ = 0;
  std::size_t unconfirmed_bytes_ = 0;
  std::size_t dropped_bytes_ = 0;
  std::int64_t next_rtt_check_ms_ = 0;  // not before
  std::int64_t ended_ms_ = 0;           // 0: FIN is not sent
  std::int64_t linger_ms_ = 0;          // until
  bool has_high_rtt_ = false;
  bool is_full_ = false;
  bool is_broken_ = false;
};

}  // namespace meridian::http::h2

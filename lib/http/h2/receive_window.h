#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>

namespace meridian::http::h2 {

// The flow-control window that one stream, or a whole connection, offers to its peer. The window grows with
// use: to four times what its reader takes in a quarter of a second. So it stays ahead of TCP's slow start on
// a long path, and a reader that takes little holds little.
class ReceiveWindow {
 public:
  ReceiveWindow(std::size_t first_bytes, std::size_t max_bytes) : size_(first_bytes), max_bytes_(max_bytes) {}

  // Bytes have come, and wait for their reader.
  void on_bytes_received(std::size_t bytes) { held_ += bytes; }
  // The reader has taken bytes that were held.
  void on_bytes_consumed(std::size_t bytes, std::int64_t now_ms);
  // Drops bytes that will not be read.
  void on_bytes_discarded(std::size_t bytes) { held_ -= bytes; }
  void grow_to(std::size_t bytes);
  // Submits WINDOW_UPDATE if that is worth a frame. `stream_id` 0: the connection.
  void submit_window_update(nghttp2_session* session, std::int32_t stream_id) const;

  std::size_t size() const { return size_; }
  std::size_t buffered_bytes() const { return held_; }

 private:
  std::size_t size_;
  std::size_t max_bytes_;
  std::size_t held_ = 0;
  std::size_t taken_ = 0;  // since since_ms_
  std::int64_t since_ms_ = 0;
};

}  // namespace meridian::http::h2

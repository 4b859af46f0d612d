#pragma once

#include <cstddef>
#include <cstdint>

namespace meridian::http {

// The flow-control window that a stream or a connection advertises to its peer.
//
// The window grows to four times the bytes that the reader consumes in 250 ms. For a fast reader it therefore
// never limits slow start, even on a high-RTT path. For a slow reader it stays small, so little is
// buffered.
class ReceiveWindow {
 public:
  ReceiveWindow(std::size_t first_bytes, std::size_t max_bytes) : size_(first_bytes), max_bytes_(max_bytes) {}

  // Records received bytes that are buffered for the reader.
  void on_bytes_received(std::size_t bytes) { held_ += bytes; }
  // Records that the reader consumed buffered bytes, which may grow the window.
  void on_bytes_consumed(std::size_t bytes, std::int64_t now_ms);
  // Releases buffered bytes that will never be read.
  void on_bytes_discarded(std::size_t bytes) { held_ -= bytes; }
  void grow_to(std::size_t bytes);

  std::size_t size() const { return size_; }
  std::size_t buffered_bytes() const { return held_; }
  std::size_t free_bytes() const { return size_ > held_ ? size_ - held_ : 0; }

 private:
  std::size_t size_;
  std::size_t max_bytes_;
  std::size_t held_ = 0;
  std::size_t taken_ = 0;  // bytes consumed since `since_ms_`
  std::int64_t since_ms_ = 0;
};

}  // namespace meridian::http

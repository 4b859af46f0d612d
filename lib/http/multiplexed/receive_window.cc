#include "lib/http/multiplexed/receive_window.h"

#include <algorithm>

namespace meridian::http {

void ReceiveWindow::on_bytes_consumed(std::size_t bytes, std::int64_t now_ms) {
  constexpr std::int64_t kSpanMs = 250;
  held_ -= bytes;
  if (now_ms - since_ms_ >= kSpanMs) {
    since_ms_ = now_ms;
    taken_ = 0;
  }
  taken_ += bytes;
  grow_to(4 * taken_);
}

void ReceiveWindow::grow_to(std::size_t bytes) { size_ = std::max(size_, std::min(bytes, max_bytes_)); }

}  // namespace meridian::http

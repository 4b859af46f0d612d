#include "lib/http/h2/receive_window.h"

#include <algorithm>

namespace meridian::http::h2 {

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

// Sends WINDOW_UPDATE earlier than nghttp2 would. nghttp2 waits until half of the window is consumed. If some
// streams held more than half of the connection window unread, that would never happen and all other streams
// would block.
void ReceiveWindow::submit_window_update(nghttp2_session* session, std::int32_t stream_id) const {
  const std::int64_t open = stream_id == 0 ? nghttp2_session_get_local_window_size(session)
                                           : nghttp2_session_get_stream_local_window_size(session, stream_id);
  const auto free_bytes = static_cast<std::int64_t>(size_ - std::min(size_, held_));
  if (open < 0 || free_bytes - open <= free_bytes / 8) return;
  nghttp2_submit_window_update(session, NGHTTP2_FLAG_NONE, stream_id,
                               static_cast<std::int32_t>(free_bytes - open));
}

}  // namespace meridian::http::h2

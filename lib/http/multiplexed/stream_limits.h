#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace meridian::http {

// The limits of an HTTP/2 or HTTP/3 connection beyond ServerLimits. config/params/http2.def describes them.
struct StreamLimits {
  std::size_t streams = 128;
  std::size_t upload_window_bytes = std::size_t{16} << 20U;
  std::uint64_t resets = 1000;
  std::uint64_t control_frames = 10'000;
  // This bounds the memory of a QUIC connection whatever the client acknowledges, as tcp_wmem does for TCP.
  std::uint64_t unacknowledged_bytes = 16U << 20U;

  // Returns the initial flow-control window of one request body. The windows of all streams together fit
  // into the connection's largest window.
  std::size_t initial_stream_window() const {
    return std::clamp(upload_window_bytes / streams, std::size_t{64} << 10U, std::size_t{256} << 10U);
  }
  std::size_t max_stream_window() const { return upload_window_bytes / 2; }
  std::size_t initial_connection_window() const {
    return std::min(std::size_t{1} << 20U, upload_window_bytes);
  }
  // Under overload a connection gets a quarter of the streams, but enough to load a page.
  std::size_t allowed_streams(bool is_overloaded) const {
    return is_overloaded ? std::min(streams, std::max<std::size_t>(streams / 4, 16)) : streams;
  }
};

}  // namespace meridian::http

#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace meridian::http::h2 {

// The first bytes of every client (RFC 9113 section 3.4).
inline constexpr std::string_view kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

struct FrameStart {
  std::size_t length = 0;
  std::uint8_t type = 0;
  std::int32_t stream_id = 0;
  std::string_view payload;  // the first bytes of PRIORITY and PRIORITY_UPDATE; valid until the next cut
};

// The stream identifier in the first four bytes.
std::int32_t read_stream_id(std::string_view bytes);

// Finds the frames in a client's bytes before nghttp2 reads them. nghttp2 silently ignores many frames, and
// the server has to count or refuse those too. Pure.
class FrameSplitter {
 public:
  struct Segment {
    std::size_t bytes = 0;            // of the input, never past the end of a frame
    std::optional<FrameStart> start;  // comes once for each frame
  };
  // `input` is not empty.
  Segment next_segment(std::string_view input);

 private:
  bool buffer_frame_start(std::size_t wanted, std::string_view input, std::size_t& used);

  std::array<char, 73> start_{};
  std::size_t gathered_ = 0;
  std::size_t left_ = kPreface.size();  // of the frame whose start has come
};

}  // namespace meridian::http::h2

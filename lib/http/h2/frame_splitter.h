#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace meridian::http::h2 {

// The client connection preface (RFC 9113 section 3.4).
inline constexpr std::string_view kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

struct PeekedFrameHeader {
  std::size_t length = 0;
  std::uint8_t type = 0;
  std::int32_t stream_id = 0;
  // Leading payload bytes of PRIORITY and PRIORITY_UPDATE frames; valid until the next call of
  // next_segment().
  std::string_view payload;
};

// Reads a 31-bit stream identifier from the first four bytes.
std::int32_t read_stream_id(std::string_view bytes);

// Splits a client's bytes into frames before nghttp2 reads them. nghttp2 silently ignores many frames, which
// the server must still count or reject. Does no I/O.
class FrameSplitter {
 public:
  struct Segment {
    std::size_t bytes = 0;                   // input bytes consumed, never past the end of a frame
    std::optional<PeekedFrameHeader> start;  // set once per frame, when its header is complete
  };
  // Scans up to the next frame boundary. `input` must not be empty.
  Segment next_segment(std::string_view input);

 private:
  bool buffer_frame_start(std::size_t wanted, std::string_view input, std::size_t& used);

  std::array<char, 73> start_{};
  std::size_t gathered_ = 0;
  std::size_t left_ = kPreface.size();  // bytes remaining in the current frame or in the preface
};

}  // namespace meridian::http::h2

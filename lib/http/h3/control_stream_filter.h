#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace meridian::http::h3 {

// Stands between a client's unidirectional stream and nghttp3. If it is the control stream, the filter passes
// PRIORITY_UPDATE frames only whole: nghttp3 1.8 aborts the process if its input ends after the frame's ID.
class ControlStreamFilter {
 public:
  // Returns the bytes that nghttp3 may read now, or nullopt if a frame is malformed.
  std::optional<std::string> filter(std::string_view bytes);
  bool is_qpack_encoder_stream() const { return stream_type_ == 2U; }

 private:
  std::optional<std::uint64_t> stream_type_;
  std::uint64_t unchecked_bytes_ = 0;  // the rest of a frame that may pass in pieces
  std::string held_;
};

}  // namespace meridian::http::h3

#include "lib/http/h2/frame_splitter.h"

#include <algorithm>

#include "lib/http/h2/session.h"

namespace meridian::http::h2 {
namespace {

std::uint32_t big_endian(std::string_view bytes) {
  std::uint32_t number = 0;
  for (const char byte : bytes) number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

}  // namespace

std::int32_t read_stream_id(std::string_view bytes) {
  return static_cast<std::int32_t>(big_endian(bytes.substr(0, 4)) & 0x7fffffffU);
}

FrameSplitter::Segment FrameSplitter::next_segment(std::string_view input) {
  Segment cut;
  if (left_ == 0) {
    if (!buffer_frame_start(kFrameHeadBytes, input, cut.bytes)) return cut;
    const std::string_view bytes(start_.data(), start_.size());
    PeekedFrameHeader start;
    start.length = big_endian(bytes.substr(0, 3));
    start.type = static_cast<std::uint8_t>(bytes[3]);
    start.stream_id = read_stream_id(bytes.substr(5));
    if (start.type == NGHTTP2_PRIORITY || start.type == NGHTTP2_PRIORITY_UPDATE)
      start.payload = bytes.substr(kFrameHeadBytes, start.length);
    if (!buffer_frame_start(kFrameHeadBytes + start.payload.size(), input, cut.bytes)) return cut;
    gathered_ = 0;
    left_ = start.length - start.payload.size();
    cut.start = start;
  }
  const std::size_t rest = std::min(left_, input.size() - cut.bytes);
  left_ -= rest;
  cut.bytes += rest;
  return cut;
}

bool FrameSplitter::buffer_frame_start(std::size_t wanted, std::string_view input, std::size_t& used) {
  if (gathered_ >= wanted) return true;
  const std::size_t size = input.copy(start_.data() + gathered_, wanted - gathered_, used);
  gathered_ += size;
  used += size;
  return gathered_ == wanted;
}

}  // namespace meridian::http::h2

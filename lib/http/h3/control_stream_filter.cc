#include "lib/http/h3/control_stream_filter.h"

#include <algorithm>

namespace meridian::http::h3 {
namespace {

constexpr std::uint64_t kControlStreamType = 0;
constexpr std::uint64_t kGoawayFrame = 0x07, kMaxPushIdFrame = 0x0d, kPriorityUpdateFrame = 0xf0700;
constexpr std::uint64_t kMaxHeldFrameBytes = 1024;

// Removes a variable-length integer (RFC 9000 section 16) from `bytes`. Returns nullopt if it is incomplete.
std::optional<std::uint64_t> consume_varint(std::string_view& bytes) {
  if (bytes.empty()) return std::nullopt;
  std::uint64_t value = static_cast<std::uint8_t>(bytes.front());
  const std::size_t size = std::size_t{1} << (value >> 6U);
  if (bytes.size() < size) return std::nullopt;
  value &= 0x3fU;
  for (const char byte : bytes.substr(1, size - 1)) value = value << 8U | static_cast<std::uint8_t>(byte);
  bytes.remove_prefix(size);
  return value;
}

}  // namespace

std::optional<std::string> ControlStreamFilter::filter(std::string_view bytes) {
  std::string_view rest = held_.append(bytes);
  if (!stream_type_) stream_type_ = consume_varint(rest);
  if (stream_type_ && stream_type_ != kControlStreamType) rest = {};
  while (stream_type_ && !rest.empty()) {
    const auto passed = static_cast<std::size_t>(std::min<std::uint64_t>(unchecked_bytes_, rest.size()));
    unchecked_bytes_ -= passed;
    rest.remove_prefix(passed);
    std::string_view payload = rest;
    const std::optional<std::uint64_t> type = consume_varint(payload);
    const std::optional<std::uint64_t> length = consume_varint(payload);
    if (!type || !length) break;
    // nghttp3 would read the bytes after the ID of these two as further frames, which this filter would miss.
    const bool has_only_id = type == kGoawayFrame || type == kMaxPushIdFrame;
    if (has_only_id || type == kPriorityUpdateFrame) {
      if (*length > kMaxHeldFrameBytes) return std::nullopt;
      if (payload.size() < *length) break;
      std::string_view content = payload.substr(0, *length);
      if (!consume_varint(content) || (has_only_id && !content.empty())) return std::nullopt;
    }
    rest = payload;
    unchecked_bytes_ = *length;
  }
  std::string ready = held_.substr(0, held_.size() - rest.size());
  held_.erase(0, ready.size());
  return ready;
}

}  // namespace meridian::http::h3

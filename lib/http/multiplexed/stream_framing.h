#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "lib/http/multiplexed/receive_window.h"

namespace meridian::http {

// The reasons for which a server resets a stream. Each protocol has its own codes for them.
enum class StreamError : std::uint8_t {
  kUploadUnwanted,  // the response is complete, and the client should stop its request body
  kInternal,
  kRefused,
  kCancelled,
  kConnectFailed,
  kExcessiveLoad,
};

// The operations on one stream in which HTTP/2 and HTTP/3 differ. None of them calls the handler.
class StreamFraming {
 public:
  struct Head {
    int status = 0;
    std::span<const std::string_view> blocks;
    std::optional<std::uint64_t> length;
  };
  virtual void submit_interim_head(const Head& head) = 0;
  virtual void submit_head(const Head& head, bool ends_stream) = 0;
  // Continues a body for which ResponseBuffer::peek_chunk() has found nothing.
  virtual void resume_body() = 0;
  virtual void submit_reset(StreamError error) = 0;
  // Lets the client send as much of the request body as `window` has room for.
  virtual void update_receive_window(const ReceiveWindow& window) = 0;
  virtual bool is_send_window_open() const = 0;

 protected:
  ~StreamFraming() = default;
};

}  // namespace meridian::http

#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/bytes.h"

namespace meridian::edge {

// The range of body bytes that a reader needs next.
struct BodyReadRequest {
  std::uint64_t offset = 0;
  std::uint64_t end = UINT64_MAX;  // end offset of the current range

  // The preferred number of bytes to return. With 0, the read only polls: it reports the end of the body or a
  // failure, but returns no data and starts no I/O.
  std::size_t max_bytes = SIZE_MAX;
  bool is_last_range = true;

  bool is_status_only() const { return max_bytes == 0; }
};

struct BodyReadResult {
  enum class Status : std::uint8_t {
    kData,
    // No data yet; unless the read was a poll, the source calls on_body_ready() when a new read may succeed.
    kPending,
    kEnd,     // the body has no byte at the requested offset; `offset` is its length
    kFailed,  // the read failed; see BodySource::error()
  };
  Status status = Status::kPending;
  bool is_last = false;  // the body ends with this piece

  // The offset of `bytes` in the body. A BodySource must derive it from its own storage and not copy it from
  // BodyReadRequest::offset, so that the caller can detect bytes from the wrong position.
  std::uint64_t offset = 0;
  SharedBytes bytes = {};
  // True if this piece is the last one available for now. The source then calls on_body_ready() when there is
  // more, as it does after kPending.
  bool is_caught_up = false;

  static BodyReadResult pending() { return {}; }
  static BodyReadResult end(std::uint64_t length) { return {Status::kEnd, false, length}; }
  static BodyReadResult failed() { return {Status::kFailed}; }
  // Returns the requested part of `block`, which starts at body offset `block_offset`.
  static BodyReadResult from_block(SharedBytes block, std::uint64_t block_offset,
                                   const BodyReadRequest& wanted) {
    const std::uint64_t skip =
        std::min<std::uint64_t>(wanted.offset - std::min(wanted.offset, block_offset), block.size);
    block.data += skip;
    block.size = std::min<std::uint64_t>({block.size - skip, wanted.end - wanted.offset, wanted.max_bytes});
    return {Status::kData, false, block_offset + skip, std::move(block)};
  }

  bool has_data() const { return status == Status::kData; }
  std::uint64_t end_offset() const { return offset + bytes.size; }
};

// Limits on the bytes that may be queued for the client. They depend on the memory that those bytes pin.
struct ClientQueueLimits {
  // Maximum bytes queued for a client if the queued buffers are shared with other clients.
  static constexpr std::size_t kSharedBytes = std::size_t{256} << 10U;
  // Maximum bytes queued for a client if the queued buffers stay in memory only for this client.
  static constexpr std::size_t kPrivateBytes = std::size_t{4} << 10U;
  // Maximum bytes queued for a client if the response has an unknown length. Its queued bytes cannot be
  // discarded and read again later.
  static constexpr std::size_t kChunkedBytes = std::size_t{16} << 10U;
  // Up to this size, copying a body or its unsent tail is cheaper than reading it again from the cache or the
  // origin.
  static constexpr std::size_t kCopyBytes = std::size_t{64} << 10U;

  // Backpressure threshold. While more bytes than this are queued for the client, the BodySource is not read,
  // but only polled for its end or a failure.
  std::size_t read_bytes = 0;
  // The response is finished only once the client's queue has drained to this many bytes, even if the whole
  // body is already queued.
  std::size_t finish_bytes = SIZE_MAX;
};

// The state of a client that has stopped reading its response.
struct ClientStall {
  std::int64_t duration_ms = 0;
  std::size_t queued_bytes = 0;
  bool is_finished = false;  // the whole response is queued
  bool has_several_ranges = false;
  std::uint64_t resume_offset =
      0;  // body offset of the next read if the queued bytes are discarded (StallReleaseAction::kRewind)

  // Returns true if the client has read nothing for at least 8 seconds. Before that, the edge does not free
  // body data that it might have to fetch again.
  bool is_long_stall() const { return duration_ms >= 8000; }
};

// The result of BodySource::release_for_stalled_client(). Tells the caller what to do with the bytes that are
// queued for the stalled client.
enum class StallReleaseAction : std::uint8_t {
  kKeep,  // nothing was freed; the caller leaves the client's send queue as it is

  // The caller discards the bytes in the client's send queue, and reads them from the source again later.
  kRewind,
  // The caller copies the queued bytes to free their buffers, because the source cannot supply them again.
  kCopy,
  kFail,  // the body is lost; see BodySource::error()
};

class BodyListener {
 public:
  // Called when a read that returned kPending may now succeed. May destroy the source.
  virtual void on_body_ready() = 0;

 protected:
  ~BodyListener() = default;
};

// The body of one response, read by offset. The reader owns the position; a source only caches. Every source
// passes tests/contract/body_source_contract.h. A source belongs to one event loop.
class BodySource {
 public:
  BodySource() = default;
  BodySource(const BodySource&) = delete;
  BodySource& operator=(const BodySource&) = delete;

  // Returns a non-empty piece that starts at `wanted.offset`. A source that cannot split its pieces may
  // return more than requested.
  virtual BodyReadResult read(const BodyReadRequest& wanted) = 0;
  virtual ClientQueueLimits client_queue_limits() const = 0;
  // Frees the body buffers that stay in memory for a client that has stopped reading, if the data can be read
  // again later from the cache or the origin.
  virtual StallReleaseAction release_for_stalled_client(const ClientStall& stall) = 0;
  // Returns the trailer lines. They are valid from the end of the body until the next call.
  virtual std::string_view trailers() const { return {}; }
  // Returns the cause of a failure, for the access log.
  virtual std::string error() const { return {}; }

 protected:
  ~BodySource() = default;
};

}  // namespace meridian::edge

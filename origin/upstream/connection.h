#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "lib/base/bytes.h"
#include "lib/http/http1.h"
#include "lib/net/event_loop.h"
#include "lib/net/lifeline.h"
#include "lib/net/send_batch.h"
#include "lib/net/stream.h"
#include "origin/upstream/carrier.h"
#include "origin/upstream/read_blocks.h"

namespace meridian::upstream {

class Connection;

// Called when an idle connection can no longer be used: its peer has closed it or sent unexpected bytes, or
// it was idle for too long. The owner destroys it.
class IdleConnectionOwner {
 public:
  virtual void on_connection_unusable(Connection& connection) = 0;

 protected:
  ~IdleConnectionOwner() = default;
};

// The client's end of one HTTP/1.1 connection to an origin: one exchange at a time, then idle. Parses what
// comes in the block that it was read into and hands the body on as slices of that. Owns its stream; on one
// loop.
class Connection final : public ExchangeTransport, private StreamHandler, private BatchedSend::Owner {
 public:
  Connection(EventLoop& loop, ReadBufferPool& blocks, std::unique_ptr<Stream> stream,
             const http::HeadLimits& limits);
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void begin(const Exchange& exchange) override;
  void send_more() override;
  void pause() override;
  void resume() override;
  void go_idle(IdleConnectionOwner& owner, std::int64_t timeout_ms);
  // Whether the peer has sent data or disconnected while the connection was idle; costs a system call.
  bool stale() const { return stream_->stale(); }

  Stream& stream() { return *stream_; }
  // After on_switched().
  std::unique_ptr<Stream> release_stream();
  // The last response's Keep-Alive timeout, if it named one.
  std::optional<std::int64_t> keep_alive_ms() const { return keep_alive_ms_; }

 private:
  enum class Phase : std::uint8_t { kIdle, kHead, kLength, kUntilClose, kChunked };
  enum class Flow : std::uint8_t { kContinue, kStop };  // kStop: touch nothing more

  void on_readable() override;
  void on_writable() override;
  BatchedSend::Message pending_message() override { return {exchange_.request->unsent_head()}; }
  void on_sent(const IoResult& result) override;
  void on_deadline();
  void on_resumed();

  void ensure_read_buffer();
  void release_empty_buffer();
  void replace_buffered_head(std::string_view head, std::size_t instead_of);
  std::string_view unparsed_bytes() const {
    return {read_buffer_.block ? read_buffer_.block->data() + begin_ : nullptr, read_buffer_.used - begin_};
  }
  Flow parse_buffered();
  Flow parse_step(bool& progress);
  Flow read_head(bool& progress);
  void repair_response_head(http::ParseResult& parsed);
  Flow handle_final_head();
  Flow handle_informational();
  Flow switch_protocols();
  Flow read_unchunked_body(bool& progress);
  Flow read_chunked(bool& progress);
  Flow deliver_body(std::string_view bytes);
  void complete(const http::FieldList& trailers);
  void end_exchange();
  Flow fail(ErrorCode code, std::string what);
  void on_eof_or_error(const IoResult& result);
  void record_keep_alive();

  void update_timeout();
  void update_poll_events();

  ReadBufferPool& blocks_;
  std::unique_ptr<Stream> stream_;
  const http::HeadLimits& limits_;
  BatchedSend batched_;   // of the request's head
  bool is_full_ = false;  // the stream took nothing of it
  Timer deadline_;
  DeferredCall resumed_;
  Exchange exchange_;
  IdleConnectionOwner* idle_owner_ = nullptr;
  Phase phase_ = Phase::kIdle;
  bool paused_ = false;
  bool keep_alive_ = false;
  bool received_ = false;  // any byte in this exchange
  unsigned informational_ = 0;
  std::uint64_t left_ = 0;     // of a body with a length
  bool event_stream_ = false;  // the response is one: it may be silent
  std::optional<std::int64_t> keep_alive_ms_;
  ReadBuffer read_buffer_;  // empty while nothing is unread
  std::size_t begin_ = 0;   // the first unread byte; the last is before room_.used
  http::ResponseHead head_;
  http::ChunkDecoder chunks_;
  DestructionGuard life_;
};

}  // namespace meridian::upstream

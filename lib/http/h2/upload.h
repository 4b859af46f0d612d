#pragma once

#include <cstdint>
#include <list>
#include <optional>
#include <string>
#include <string_view>

#include "lib/http/h2/client_link.h"
#include "lib/http/pace.h"

namespace meridian::http::h2 {

// The body of one request, from its frames to its reader. The stream's window limits what waits here.
class RequestBodyBuffer {
 public:
  RequestBodyBuffer(ConnectionContext& link, std::int32_t stream_id)
      : link_(link), stream_id_(stream_id), window_(link.initial_upload_window(), link.max_upload_window()) {}
  ~RequestBodyBuffer();
  RequestBodyBuffer(const RequestBodyBuffer&) = delete;
  RequestBodyBuffer& operator=(const RequestBodyBuffer&) = delete;

  // From the client.
  void append_data(std::string_view bytes);
  // False: the block is far too large.
  bool add_trailer(std::string_view name, std::string_view value);
  void mark_ended() { has_ended_ = true; }
  // Padding uses the window too.
  void update_stream_window() const;
  bool has_ended() const { return has_ended_; }
  std::uint64_t unfinished_bytes() const { return has_ended_ ? 0 : bytes_; }
  // Returns nullopt if more data may come, or the body has trailers.
  std::optional<std::uint64_t> complete_size() const {
    return has_ended_ && trailers_.empty() ? std::optional(bytes_) : std::nullopt;
  }
  bool has_received_data() const { return bytes_ != 0 || !trailers_.empty(); }
  std::optional<BadMessage> exceeded_limit() const;

  // For the reader.
  void request_next_piece();
  void set_body_timeout(std::int64_t ms) { pause_ms_ = ms; }
  bool is_ready() const { return is_wanted_ && !is_delivered_ && (has_ended_ || !pieces_.empty()); }
  bool is_delivered() const { return is_delivered_; }
  struct Piece {
    std::string bytes;
    bool is_last = false;
    FieldList trailers;  // views into this upload
  };
  Piece pop_piece();

  // Judges a client that the reader waits for, and has the connection wake for the next look.
  std::optional<BadMessage> check_timeouts(bool has_length);

 private:
  ConnectionContext& link_;
  const std::int32_t stream_id_;
  ReceiveWindow window_;
  std::list<std::string> pieces_;
  std::string trailers_;
  HeaderLimitCheck trailer_count_;
  std::uint64_t bytes_ = 0;
  std::int64_t deadline_ms_ = 0;  // 0: the reader does not wait
  std::int64_t pause_ms_ = 0;     // 0: body_timeout_ms applies
  std::size_t unmetered_bytes_ = 0;
  TransferRateMeter rate_meter_;
  bool has_ended_ = false;
  bool is_wanted_ = false;
  bool is_delivered_ = false;
};

}  // namespace meridian::http::h2

#pragma once

#include <nghttp2/nghttp2.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <unordered_map>

#include "lib/http/h2/message_validator.h"
#include "lib/net/stream.h"

// HTTP/2 (RFC 9113) by nghttp2, for both ends of a connection.
namespace meridian::http::h2 {

inline constexpr std::size_t kFrameHeadBytes = 9;

// Events of a session. They come inside Session::receive() and Session::frame(), so a listener only takes
// notes and submits frames: it must neither destroy the session nor call those two functions.
class SessionListener {
 public:
  virtual void on_headers_begin(const nghttp2_frame& frame) = 0;
  // nghttp2 has checked the field. The views are valid for the call only. False resets the stream.
  virtual bool on_field(const nghttp2_frame& frame, std::string_view name, std::string_view value) = 0;
  virtual void on_data(std::int32_t stream_id, std::string_view bytes) = 0;
  // A whole frame has come; for HEADERS, the whole block of fields.
  virtual void on_frame(const nghttp2_frame& frame) = 0;
  // nghttp2 resets the stream or ends the session for this frame. `error`: an nghttp2_error.
  virtual void on_invalid_frame(const nghttp2_frame& frame, int error) = 0;
  // The frame is in the session's output.
  virtual void on_frame_sent(const nghttp2_frame& frame) = 0;
  virtual void on_stream_closed(std::int32_t stream_id, std::uint32_t error_code) = 0;

 protected:
  ~SessionListener() = default;
};

// The body that one stream sends. The source must live until its stream or the session has ended.
class BodySource {
 public:
  struct NextChunk {
    std::size_t bytes = 0;  // 0 and not the last: the session asks again after nghttp2_session_resume_data()
    bool is_last = false;
    bool has_trailers = false;  // of the last: the source has called nghttp2_submit_trailer()
  };
  virtual NextChunk peek_next_chunk(std::size_t max_bytes) = 0;
  // Appends the bytes that were offered.
  virtual void move_chunk_to(std::string& output, std::size_t bytes) = 0;

 protected:
  ~BodySource() = default;
};

// Owns an nghttp2 session and the frames that wait for the socket. The session opens no window by itself;
// see ReceiveWindow. On one loop.
class Session {
 public:
  enum class Side : bool { kClient, kServer };
  // Selects the code that detects malformed messages: nghttp2 or MessageValidator.
  enum class Validation : bool { kLibrary, kOwn };
  // Returns kOwn with nghttp2 1.67 and 1.68, which close the whole connection for one malformed message.
  static Validation default_validation();

  // `field_bytes`: the largest block of fields that the peer should be able to send.
  Session(Side side, SessionListener& listener, std::size_t field_bytes,
          Validation validation = default_validation());
  ~Session();
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  nghttp2_session* get() const { return session_; }
  static nghttp2_data_provider data_provider_for(BodySource& source);

  // Returns 0, or an nghttp2_error after which only cut() and write() may be called.
  int receive(std::string_view bytes);
  // Puts what was submitted into the output. Bodies follow only while fewer than `most_bytes` wait there,
  // because nothing more urgent can pass them afterwards. Returns whether a body has more to send now.
  bool serialize_frames(std::size_t max_bytes);
  // kOk: the output is empty. Otherwise kWouldBlock or kError.
  IoResult::Kind write(Stream& stream);
  std::size_t pending_output_bytes() const { return output_.size() - written_; }

  // Ends the session at once with GOAWAY. Open streams get no on_stream_closed().
  void terminate_with_goaway(std::uint32_t error_code);
  // The same without a frame. The session calls neither its listener nor a BodySource any more.
  void abandon() { is_terminated_ = true; }
  // No frame will follow those that wait in the output.
  bool is_finished() const;

 private:
  struct Callbacks;
  struct ValidatingCallbacks;
  struct IncomingMessage {
    MessageValidator validator;
    bool is_rejected = false;
  };

  SessionListener& listener_;
  nghttp2_session* session_ = nullptr;
  std::unordered_map<std::int32_t, IncomingMessage> incoming_;  // by stream; empty with Validation::kLibrary
  std::string output_;
  std::size_t written_ = 0;
  std::size_t max_output_bytes_ = 0;
  bool is_paused_ = false;
  bool is_terminated_ = false;
};

}  // namespace meridian::http::h2

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "lib/http/h2/name_values.h"
#include "lib/http/h2/receive_window.h"
#include "lib/http/h2/session.h"
#include "lib/net/event_loop.h"
#include "lib/net/stream.h"
#include "origin/upstream/read_blocks.h"
#include "origin/upstream/shared_group.h"

namespace meridian::upstream {

class H2Connection;
class H2Stream;

// Each call is the last thing that the connection does, and may destroy it.
class H2ConnectionOwner {
 public:
  // The origin has confirmed the settings, and the connection has room for a stream.
  virtual void on_ready(H2Connection& connection) = 0;
  // The last stream has left.
  virtual void on_idle(H2Connection& connection) = 0;
  // The connection can no longer be used, and has no streams left.
  virtual void on_connection_closed(H2Connection& connection, const Error& why) = 0;

 protected:
  ~H2ConnectionOwner() = default;
};

// The client's end of one HTTP/2 connection to an origin (RFC 9113). The connection always reads, and its own
// window is always open: only the windows of single streams make the origin wait. On one loop; it outlives
// its streams.
//
// A connection that has died silently would swallow every further request. So a silent connection with
// streams probes the origin, and does so sooner when a stream is given up. The probe is an empty SETTINGS
// frame, which needs an answer as PING does: servers of gRPC close connections that send PINGs too often.
class H2Connection final : private StreamHandler, private http::h2::SessionListener {
 public:
  static constexpr std::size_t kFirstWindowBytes = 128 * 1024;

  struct Context {
    EventLoop& loop;
    ReadBufferPool& blocks;
    const GroupOptions& options;
    SharedTarget& target;
  };
  // `ready_within_ms`: what is left of the time for connecting.
  H2Connection(const Context& setting, std::unique_ptr<Stream> stream, std::int64_t ready_within_ms,
               H2ConnectionOwner& owner);
  H2Connection(const H2Connection&) = delete;
  H2Connection& operator=(const H2Connection&) = delete;

  bool is_ready() const { return is_ready_; }
  bool is_idle() const { return is_ready_ && streams_.empty(); }
  std::size_t max_streams() const;
  bool can_open_stream() const;
  const Stream& stream() const { return *stream_; }
  // Tells the origin that no request will follow. The owner destroys the connection next.
  void send_goaway();

  // --- for its streams
  EventLoop& loop() const { return context_.loop; }
  const GroupOptions& options() const { return context_.options; }
  const SharedTarget& target() const { return context_.target; }
  std::size_t max_window_bytes() const;
  std::size_t max_header_list_bytes() const { return remote_setting(NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE); }
  void attach(H2Stream& stream);
  // `is_unanswered`: the origin owes the stream an answer.
  void detach(H2Stream& stream, bool is_unanswered);
  // Returns the number of the stream; 0: the connection takes no more.
  std::int32_t submit(H2Stream& stream, const http::h2::HeaderNvList& fields, bool has_body);
  void resume_body(std::int32_t id);
  void send_window_update(std::int32_t id, const http::h2::ReceiveWindow& window);

 private:
  // Stands for a stream as long as nghttp2 knows it, which may be longer than the H2Stream lives.
  struct StreamEntry final : http::h2::BodySource {
    NextChunk peek_next_chunk(std::size_t max_bytes) override;
    void move_chunk_to(std::string& output, std::size_t) override { output.append(offered); }
    nghttp2_session* session = nullptr;
    H2Stream* stream = nullptr;
    std::string_view offered;
  };

  void on_readable() override;
  void on_writable() override { flush_and_notify(); }
  void on_headers_begin(const nghttp2_frame&) override {}
  bool on_field(const nghttp2_frame& frame, std::string_view name, std::string_view value) override;
  void on_data(std::int32_t id, std::string_view bytes) override;
  void on_frame(const nghttp2_frame& frame) override;
  void on_invalid_frame(const nghttp2_frame&, int) override {}
  void on_frame_sent(const nghttp2_frame& frame) override;
  void on_stream_closed(std::int32_t id, std::uint32_t error_code) override;

  std::uint32_t remote_setting(nghttp2_settings_id id) const;
  H2Stream* find(std::int32_t id) const;
  std::optional<Error> receive(ReadBuffer& buffer);
  void flush_and_notify();
  void send_liveness_probe();
  void restart_timeout();
  void on_timer();
  void close_with_error(const Error& why);

  const Context context_;
  H2ConnectionOwner& owner_;
  const std::unique_ptr<Stream> stream_;
  std::unordered_map<std::int32_t, std::unique_ptr<StreamEntry>> stream_entries_;
  std::vector<H2Stream*> streams_;
  http::h2::Session session_;
  const http::h2::ReceiveWindow window_;
  std::optional<std::int64_t> probed_us_;      // when the SETTINGS went out that wait for their answer
  std::optional<std::int64_t> round_trip_us_;  // the shortest so far
  std::optional<Error> fault_;                 // the origin has broken the protocol
  std::optional<std::uint32_t> goaway_;        // the origin's error code
  std::int64_t last_read_ms_ = 0;              // when bytes last came
  bool is_ready_ = false;
  bool is_unwritable_ = false;
  bool is_overloaded_ = false;  // as the origin says
  bool has_emptied_ = false;    // the owner does not know yet
  Timer timer_;                 // for getting ready, idleness, silence, or the answer to a probe
  DeferredCall deferred_flush_;
};

}  // namespace meridian::upstream

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "lib/http/h2/header_nv_list.h"
#include "lib/http/h2/session.h"
#include "lib/http/multiplexed/abuse_budget.h"
#include "lib/http/multiplexed/receive_window.h"
#include "lib/net/loop/event_loop.h"
#include "lib/net/stream.h"
#include "origin/upstream/connections/read_buffer_pool.h"
#include "origin/upstream/shared_upstream_group.h"

namespace meridian::upstream {

class H2Connection;
class H2Stream;

// Callbacks from an H2Connection to its owner. Each is the connection's last action and may destroy it.
class H2ConnectionOwner {
 public:
  // Called when the origin has acknowledged the SETTINGS and the connection can accept a stream.
  virtual void on_ready(H2Connection& connection) = 0;
  // Called when the last stream has detached.
  virtual void on_idle(H2Connection& connection) = 0;
  // Called when the connection is unusable and has no streams left.
  virtual void on_connection_closed(H2Connection& connection, const Error& why) = 0;

 protected:
  ~H2ConnectionOwner() = default;
};

// A client-side HTTP/2 connection to an origin (RFC 9113). It always reads and keeps the connection window
// open; only stream windows apply backpressure. Used on one event loop; outlives its streams.
//
// A connection can die without a FIN or RST, and would then lose every further request. So if nothing arrives
// for a while and streams are open, the connection sends a liveness probe. It does so sooner if a stream is
// cancelled.
//
// The probe is an empty SETTINGS frame, which the origin must acknowledge. PING is avoided, because gRPC
// servers close connections that send too many PINGs.
class H2Connection final : private StreamHandler, private http::h2::SessionListener {
 public:
  static constexpr std::size_t kFirstWindowBytes = 128 * 1024;

  struct Context {
    EventLoop& loop;
    ReadBufferPool& blocks;
    const UpstreamGroupOptions& options;
    SharedTargetState& target;
  };
  // Starts HTTP/2 on `stream`. The SETTINGS exchange must finish within `ready_within_ms`, which is the
  // remainder of the connect timeout.
  H2Connection(const Context& setting, std::unique_ptr<Stream> stream, std::int64_t ready_within_ms,
               H2ConnectionOwner& owner);
  H2Connection(const H2Connection&) = delete;
  H2Connection& operator=(const H2Connection&) = delete;

  bool is_ready() const { return is_ready_; }
  bool is_idle() const { return is_ready_ && streams_.empty(); }
  std::size_t max_streams() const;
  bool can_open_stream() const;
  Stream& stream() { return *stream_; }
  // Sends GOAWAY. The owner destroys the connection next.
  void send_goaway();

  // --- Interface for H2Stream
  EventLoop& loop() const { return context_.loop; }
  const UpstreamGroupOptions& options() const { return context_.options; }
  const SharedTargetState& target() const { return context_.target; }
  std::size_t max_window_bytes() const;
  std::size_t max_header_list_bytes() const { return remote_setting(NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE); }
  void attach_stream(H2Stream& stream);
  // Removes a stream. `is_unanswered` is true if its request was sent but the response is incomplete.
  void detach_stream(H2Stream& stream, bool is_unanswered);
  // Submits a request. Returns the stream ID, or 0 if the connection accepts no more streams.
  std::int32_t submit_request(H2Stream& stream, const http::h2::HeaderNvList& fields, bool has_body);
  void resume_request_body(std::int32_t id);
  void send_window_update(std::int32_t id, const http::ReceiveWindow& window);

 private:
  // Per-stream state that exists as long as nghttp2 knows the stream, which may be longer than the H2Stream
  // lives.
  struct StreamEntry final : http::h2::DataFrameSource {
    NextChunk peek_next_chunk(std::size_t max_bytes) override;
    void move_chunk_to(std::string& output, std::size_t) override { output.append(offered); }
    nghttp2_session* session = nullptr;
    H2Stream* stream = nullptr;
    std::string_view offered;
  };

  void on_readable() override;
  void on_writable() override { flush_and_notify_owner(); }
  void on_headers_begin(const nghttp2_frame&) override {}
  bool on_field(const nghttp2_frame& frame, std::string_view name, std::string_view value) override;
  void on_data(std::int32_t id, std::string_view bytes) override;
  void on_frame(const nghttp2_frame& frame) override;
  void on_invalid_frame(const nghttp2_frame&, int) override {}
  void on_frame_sent(const nghttp2_frame& frame) override;
  void on_stream_closed(std::int32_t id, std::uint32_t error_code) override;

  std::uint32_t remote_setting(nghttp2_settings_id id) const;
  H2Stream* find_stream(std::int32_t id) const;
  std::optional<Error> read_and_parse_frames(ReadBuffer& buffer);
  void flush_and_notify_owner();
  void send_liveness_probe();
  void restart_timeout();
  void on_timer();
  void close_with_error(const Error& why);

  const Context context_;
  H2ConnectionOwner& owner_;
  const std::unique_ptr<Stream> stream_;
  std::unordered_map<std::int32_t, std::unique_ptr<StreamEntry>> stream_entries_;
  std::vector<H2Stream*> streams_;
  http::h2::H2Session session_;
  const http::ReceiveWindow window_;
  std::optional<std::int64_t> probed_us_;      // send time of the unacknowledged SETTINGS frame
  std::optional<std::int64_t> round_trip_us_;  // minimum RTT so far
  std::optional<Error> fault_;                 // set if the origin violated the protocol
  std::optional<std::uint32_t> goaway_;        // error code of the origin's GOAWAY
  std::int64_t last_read_ms_ = 0;              // time of the last read
  bool is_ready_ = false;
  bool is_unwritable_ = false;
  bool is_retired_ = false;   // gets no new streams, after ENHANCE_YOUR_CALM, too many resets or a DNS change
  http::AbuseBudget resets_;  // the resets that this connection may still send

  // True if the last stream has detached and the owner's on_idle() has not been called yet.
  bool has_emptied_ = false;
  Timer timer_;  // handshake, idle, read or probe timeout
  DeferredCall deferred_flush_;
};

}  // namespace meridian::upstream

#include "lib/http/h3/session.h"

#include <algorithm>

#include "lib/base/block_cache.h"
#include "lib/base/check.h"

namespace meridian::http::h3 {
namespace {

bool is_request_stream(std::int64_t id) { return id % 4 == 0; }

H3Session& session_of(void* user_data) { return *static_cast<H3Session*>(user_data); }

std::string_view text_of(const nghttp3_rcbuf* buffer) {
  const nghttp3_vec bytes = nghttp3_rcbuf_get_buf(buffer);
  return quic::as_text(bytes.base, bytes.len);
}

}  // namespace

H3Session::H3Session(MultiplexContext& context, quic::QuicConnection& transport, OpenExchange open_exchange)
    : context_(context),
      transport_(transport),
      open_exchange_(std::move(open_exchange)),
      budgets_(context.loop, context.stream_limits),
      granted_bytes_(static_cast<std::int64_t>(transport.own_parameters().initial_max_data)),
      granted_streams_(transport.own_parameters().initial_max_streams_bidi) {
  nghttp3_settings settings;
  nghttp3_settings_default(&settings);
  settings.max_field_section_size = HeaderLimitChecker::hard_limit_bytes(context.limits);
  // No request and no response ever waits for a lost update of a QPACK table: the client may refer only to
  // acknowledged entries, and the server uses only the static table.
  settings.qpack_max_dtable_capacity = 4096;
  settings.qpack_blocked_streams = 0;
  settings.qpack_encoder_max_dtable_capacity = 0;
  settings.enable_connect_protocol = 1;
  static const nghttp3_callbacks callbacks = make_callbacks();
  CHECK(nghttp3_conn_server_new(&native_, &callbacks, &settings, &kCachedBlockAllocator<nghttp3_mem>, this) ==
        0);
  nghttp3_conn_set_max_client_streams_bidi(native_, granted_streams_);
  nghttp3_conn_set_max_concurrent_streams(native_, granted_streams_);
  const auto control = transport.open_unidirectional_stream();
  const auto encoder = transport.open_unidirectional_stream();
  const auto decoder = transport.open_unidirectional_stream();
  if (check(control && encoder && decoder ? 0 : NGHTTP3_ERR_H3_STREAM_CREATION_ERROR)) {
    check(nghttp3_conn_bind_control_stream(native_, *control));
    check(nghttp3_conn_bind_qpack_streams(native_, *encoder, *decoder));
  }
}

nghttp3_callbacks H3Session::make_callbacks() {
  nghttp3_callbacks to{};
  to.recv_header = [](nghttp3_conn*, std::int64_t id, std::int32_t, nghttp3_rcbuf* name, nghttp3_rcbuf* value,
                      std::uint8_t, void* self, void*) {
    if (H3ServerExchange* const exchange = session_of(self).find_exchange(id))
      exchange->on_field(text_of(name), text_of(value));
    return 0;
  };
  to.recv_trailer = to.recv_header;
  to.end_headers = [](nghttp3_conn*, std::int64_t id, int, void* self, void*) {
    if (H3ServerExchange* const exchange = session_of(self).find_exchange(id))
      exchange->on_frame_end(Version::kHttp3, false);
    return 0;
  };
  to.end_stream = [](nghttp3_conn*, std::int64_t id, void* self, void*) {
    if (H3ServerExchange* const exchange = session_of(self).find_exchange(id))
      exchange->on_frame_end(Version::kHttp3, true);
    return 0;
  };
  to.recv_data = [](nghttp3_conn*, std::int64_t id, const std::uint8_t* bytes, std::size_t size, void* self,
                    void*) {
    session_of(self).on_body_received(id, quic::as_text(bytes, size));
    return 0;
  };
  to.acked_stream_data = [](nghttp3_conn*, std::int64_t id, std::uint64_t bytes, void* self, void*) {
    if (RequestStream* const stream = session_of(self).find_stream(id)) stream->body.acknowledge(bytes);
    return 0;
  };
  // nghttp3 resets the requests that arrive after the final GOAWAY.
  to.reset_stream = [](nghttp3_conn*, std::int64_t id, std::uint64_t code, void* self, void*) {
    session_of(self).reset_stream(id, code);
    return 0;
  };
  return to;
}

nghttp3_data_reader H3Session::body_reader() {
  return {[](nghttp3_conn*, std::int64_t id, nghttp3_vec* parts, std::size_t count, std::uint32_t* flags,
             void* self, void*) -> nghttp3_ssize {
    RequestStream* const stream = session_of(self).find_stream(id);
    const nghttp3_ssize result = stream == nullptr || stream->exchange == nullptr
                                     ? NGHTTP3_ERR_WOULDBLOCK
                                     : stream->exchange->lend_body({parts, count}, *flags, stream->body);
    session_of(self).has_paused_body_ = result == NGHTTP3_ERR_WOULDBLOCK;
    return result;
  }};
}

H3Session::RequestStream* H3Session::find_stream(std::int64_t id) {
  if (std::exchange(found_id_, id) != id) {
    const auto found = streams_.find(id);
    found_ = found == streams_.end() ? nullptr : &found->second;
  }
  return found_;
}

H3ServerExchange* H3Session::find_exchange(std::int64_t id) {
  const RequestStream* const stream = find_stream(id);
  return stream == nullptr ? nullptr : stream->exchange;
}

// Returns false, and closes the connection, if `result` is an error of nghttp3.
bool H3Session::check(nghttp3_ssize result) {
  if (result >= 0) return true;
  const std::uint64_t code = nghttp3_err_infer_quic_app_error_code(static_cast<int>(result));
  if (transport_.is_open()) {
    report(result == NGHTTP3_ERR_QPACK_HEADER_TOO_LARGE ? BadMessageReason::kHeaderTooLarge
           : code == NGHTTP3_H3_MESSAGE_ERROR           ? BadMessageReason::kH2Malformed
                                                        : BadMessageReason::kH2Protocol);
  }
  transport_.close(code);
  return false;
}

void H3Session::enforce_budgets() {
  if (!budgets_.exceeded() || !transport_.is_open()) return;
  report(*budgets_.exceeded());
  transport_.close(NGHTTP3_H3_EXCESSIVE_LOAD);
}

void H3Session::on_datagram() {
  budgets_.on_datagram();
  enforce_budgets();
}

void H3Session::on_stream_data(std::int64_t id, std::string_view bytes, bool is_last) {
  granted_bytes_ -= static_cast<std::int64_t>(bytes.size());
  context_.received_bytes += bytes.size();
  std::optional<std::string> filtered;
  bool delays_end = false;
  if (!is_request_stream(id)) {
    filtered = unidirectional_streams_[id].filter(bytes);
    if (!check(filtered ? 0 : NGHTTP3_ERR_H3_FRAME_ERROR)) return;
    bytes = *filtered;
  } else if (find_stream(id) == nullptr) {
    found_ = &streams_[id];
    found_->exchange = &open_exchange_(id);
    has_new_stream_ = true;
    budgets_.on_request();
  } else if (found_->exchange == nullptr) {
    return;
  } else {
    delays_end = is_last;
  }
  const nghttp3_ssize result =
      nghttp3_conn_read_stream(native_, id, quic::as_bytes(bytes), bytes.size(), is_last && !delays_end);
  if (!check(result)) return;
  charge_framing_bytes(id, static_cast<std::size_t>(result));
  if (!is_last) return transport_.extend_stream_window(id, static_cast<std::size_t>(result));
  if (delays_end) end_request(id);
  if (RequestStream* const stream = find_stream(id)) close_exchange_if_complete(*stream);
}

// nghttp3 closes the whole connection if a body is shorter than its Content-Length, so it does not get the
// end of such a stream. curl ends its upload in this way when it gets an error response.
void H3Session::end_request(std::int64_t id) {
  const RequestStream* const stream = find_stream(id);
  if (stream == nullptr || stream->exchange == nullptr) return;
  if (stream->body_bytes >= stream->exchange->declared_body_bytes().value_or(0)) {
    check(nghttp3_conn_read_stream(native_, id, nullptr, 0, 1));
  } else if (!stream->exchange->response().has_begun()) {
    report(BadMessageReason::kH2Malformed);
    reset_stream(id, NGHTTP3_H3_MESSAGE_ERROR);
  }
}

void H3Session::on_body_received(std::int64_t id, std::string_view bytes) {
  RequestStream* const stream = find_stream(id);
  if (stream == nullptr || stream->exchange == nullptr || bytes.empty()) return;
  budgets_.on_content(bytes.size());
  stream->body_bytes += bytes.size();
  stream->exchange->on_body_received(bytes);
}

void H3Session::charge_framing_bytes(std::int64_t id, std::size_t bytes) {
  if (RequestStream* const stream = find_stream(id)) {
    stream->framing_bytes += bytes;
    // The limits on headers cover the first bytes of a request.
    if (stream->framing_bytes <= HeaderLimitChecker::hard_limit_bytes(context_.limits))
      return budgets_.on_header_bytes(bytes);
  } else if (unidirectional_streams_[id].is_qpack_encoder_stream()) {
    return budgets_.on_table_update_bytes(bytes);
  }
  budgets_.on_control_bytes(bytes);
}

void H3Session::on_stream_acknowledged(std::int64_t id, std::uint64_t bytes) {
  if (RequestStream* const stream = find_stream(id)) {
    release_unacknowledged_bytes(*stream, bytes);
    acknowledged_bytes_ += bytes;
  }
  check(nghttp3_conn_add_ack_offset(native_, id, bytes));
}

void H3Session::release_unacknowledged_bytes(RequestStream& stream, std::uint64_t bytes) {
  stream.unacknowledged_bytes -= bytes;
  unacknowledged_bytes_ -= bytes;
  if (stream.is_output_reset) abandoned_bytes_ -= bytes;
}

bool H3Session::has_streams() const {
  return std::any_of(streams_.begin(), streams_.end(),
                     [](const auto& each) { return !each.second.is_input_stopped; });
}

bool H3Session::is_output_blocked() const {
  return transport_.connection_send_window() == 0 ||
         unacknowledged_bytes_ >= context_.stream_limits.unacknowledged_bytes;
}

void H3Session::on_stream_reset(std::int64_t id) {
  if (!is_request_stream(id)) return;
  const RequestStream* const stream = find_stream(id);
  // A client that abandons its upload still gets a response that is complete.
  if (stream != nullptr && stream->is_fully_written) return stop_request_body(id);
  reset_stream(id, NGHTTP3_H3_REQUEST_CANCELLED);
}

void H3Session::on_stream_closed(std::int64_t id, std::uint64_t error_code) {
  forget_unsent_fin(id);
  // nghttp3 must learn of a stream without data, or a later PRIORITY_UPDATE would create it for good.
  if (is_request_stream(id) && find_stream(id) == nullptr)
    check(nghttp3_conn_read_stream(native_, id, nullptr, 0, 0));
  if (const int result = nghttp3_conn_close_stream(native_, id, error_code);
      result != NGHTTP3_ERR_STREAM_NOT_FOUND)
    check(result);
  if (!is_request_stream(id)) return;
  ++closed_streams_;
  RequestStream* const stream = find_stream(id);
  if (stream == nullptr) return budgets_.on_early_reset();
  close_exchange(id);
  release_unacknowledged_bytes(*stream, stream->unacknowledged_bytes);
  streams_.erase(id);
  found_ = nullptr;
}

void H3Session::peek_output(Output& output) {
  if (unacknowledged_bytes_ >= context_.stream_limits.unacknowledged_bytes || !transport_.is_open()) return;
  if (unsent_fin_id_ >= 0) {
    output.stream_id = unsent_fin_id_;
    output.ends_stream = true;
    return;
  }
  std::array<nghttp3_vec, std::tuple_size_v<decltype(output.parts)>> parts;
  std::int64_t id = -1;
  int is_last = 0;
  nghttp3_ssize count = 0;
  // nghttp3 returns nothing if the most urgent stream has just run out of data, although others have some.
  do {
    has_paused_body_ = false;
    count = nghttp3_conn_writev_stream(native_, &id, &is_last, parts.data(), parts.size());
    if (!check(count)) return;
  } while (id < 0 && has_paused_body_);
  output.stream_id = id;
  output.ends_stream = is_last != 0;
  output.part_count = static_cast<std::size_t>(count);
  for (std::size_t i = 0; i < output.part_count; ++i) {
    output.parts[i] = {parts[i].base, parts[i].len};
    output.bytes += parts[i].len;
  }
  if (output.ends_stream && output.bytes == 0) unsent_fin_id_ = id;
}

void H3Session::forget_unsent_fin(std::int64_t id) {
  if (unsent_fin_id_ == id) unsent_fin_id_ = -1;
}

void H3Session::on_output_written(std::int64_t id, std::size_t bytes, bool ends_stream) {
  forget_unsent_fin(id);
  check(nghttp3_conn_add_write_offset(native_, id, bytes));
  RequestStream* const stream = find_stream(id);
  if (stream == nullptr) return;
  budgets_.on_content(bytes);
  stream->unacknowledged_bytes += bytes;
  unacknowledged_bytes_ += bytes;
  stream->is_fully_written = ends_stream;
  if (stream->exchange != nullptr) stream->exchange->on_sent(bytes, ends_stream);
  close_exchange_if_complete(*stream);
}

void H3Session::on_output_refused(std::int64_t id) {
  forget_unsent_fin(id);
  nghttp3_conn_shutdown_stream_write(native_, id);
  if (check(is_request_stream(id) ? 0 : NGHTTP3_ERR_H3_CLOSED_CRITICAL_STREAM))
    reset_stream(id, NGHTTP3_H3_REQUEST_CANCELLED);
}

void H3Session::reset_stream(std::int64_t id, std::uint64_t error_code) {
  close_exchange(id);
  pending_resets_.emplace_back(id, error_code);
  transport_.schedule();
}

void H3Session::submit_resets() {
  for (const auto& [id, code] : pending_resets_) {
    check(nghttp3_conn_shutdown_stream_read(native_, id));
    RequestStream* const stream = find_stream(id);
    if (stream != nullptr) stream->is_input_stopped = true;
    if (code == NGHTTP3_H3_NO_ERROR) {
      transport_.stop_reading(id, code);
    } else {
      nghttp3_conn_shutdown_stream_write(native_, id);
      transport_.reset_stream(id, code);
      if (stream != nullptr && !std::exchange(stream->is_output_reset, true))
        abandoned_bytes_ += stream->unacknowledged_bytes;
    }
  }
  pending_resets_.clear();
}

void H3Session::close_exchange(std::int64_t id) {
  if (find_exchange(id) != nullptr) std::exchange(found_->exchange, nullptr)->on_closed(false);
}

void H3Session::close_exchange_if_complete(RequestStream& stream) {
  if (stream.is_fully_written && stream.exchange != nullptr && stream.exchange->request_body().has_ended())
    std::exchange(stream.exchange, nullptr)->on_closed(true);
}

void H3Session::close_all_exchanges() {
  for (const auto& [id, stream] : streams_) close_exchange(id);
}

void H3Session::record_exchange_end(const StreamExchange& exchange) {
  if (exchange.has_sent_full_response()) return budgets_.on_complete_response();
  if (exchange.has_ended_early()) budgets_.on_early_reset();
}

void H3Session::prepare_output(bool is_overloaded) {
  enforce_budgets();
  submit_resets();
  grant_bytes();
  grant_streams(context_.stream_limits.allowed_streams(is_overloaded));
}

void H3Session::grant_bytes() {
  context_.grow_window_for_waiting_readers();
  // ngtcp2 sends MAX_DATA only for more than half of the initial window. Without that margin, unread bodies
  // could block the other streams.
  const std::uint64_t limit = context_.window.size() + transport_.own_parameters().initial_max_data / 2;
  const std::int64_t more = static_cast<std::int64_t>(limit) -
                            static_cast<std::int64_t>(context_.window.buffered_bytes()) - granted_bytes_;
  if (more <= 0) return;
  granted_bytes_ += more;
  transport_.extend_connection_window(static_cast<std::size_t>(more));
}

void H3Session::grant_streams(std::size_t concurrent) {
  const bool has_new_stream = std::exchange(has_new_stream_, false);
  if (closed_streams_ + concurrent <= granted_streams_) return;
  const std::size_t more = closed_streams_ + concurrent - granted_streams_;
  // While the client has streams to spare, MAX_STREAMS waits for a response's packet.
  if (!has_new_stream && more + streams_.size() < concurrent / 4) return;
  granted_streams_ += more;
  transport_.allow_more_streams(more);
  nghttp3_conn_set_max_client_streams_bidi(native_, granted_streams_);
}

}  // namespace meridian::http::h3

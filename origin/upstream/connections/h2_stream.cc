#include "origin/upstream/connections/h2_stream.h"

#include <algorithm>
#include <utility>

#include "lib/http/content/grpc.h"
#include "origin/upstream/connections/h2_connection.h"

namespace meridian::upstream {

H2Stream::H2Stream(H2Connection& connection)
    : loop_(connection.loop()),
      connection_(&connection),
      response_(connection.target().options().limits),
      window_(H2Connection::kFirstWindowBytes, connection.max_window_bytes()),
      deadline_(loop_, [this] { on_deadline(); }),
      deferred_dispatch_(loop_, [this] { dispatch_events(); }) {
  connection.attach_stream(*this);
}

H2Stream::~H2Stream() { detach_from_connection(); }

void H2Stream::detach_from_connection() {
  deadline_.cancel();
  if (connection_ != nullptr)
    std::exchange(connection_, nullptr)->detach_stream(*this, is_sent_ && !response_.is_complete());
}

// --- Sending the request

// Builds the request's header list and returns its size as SETTINGS_MAX_HEADER_LIST_SIZE counts it. `timeout`
// is storage for the grpc-timeout value.
std::size_t H2Stream::build_header_list(std::string& timeout, http::h2::HeaderNvList& to) {
  using http::FieldId;
  constexpr http::FieldIdSet kOfHttp1 = {
      FieldId::kHost, FieldId::kConnection,       FieldId::kProxyConnection, FieldId::kKeepAlive,
      FieldId::kTe,   FieldId::kTransferEncoding, FieldId::kUpgrade};
  std::size_t bytes = 0;
  const auto add = [&](std::string_view name, std::string_view value) {
    constexpr std::size_t kFieldBytes = 32;
    to.add(name, value);
    bytes += name.size() + value.size() + kFieldBytes;
  };
  const OutgoingRequest::Head head = exchange_.request->consume_head();
  http::FieldList fields;
  http::parse_header_block(head.block, fields);
  add(":method", head.method);
  add(":scheme", connection_->target().url().tls ? "https" : "http");
  add(":path", head.path);
  add(":authority", fields.value(FieldId::kHost));
  if (exchange_.accepts_trailers) add("te", "trailers");
  // Deduct the time already spent at the edge from the gRPC timeout.
  if (exchange_.call && exchange_.call->deadline_ms) {
    timeout =
        http::format_grpc_timeout(std::max<std::int64_t>(*exchange_.call->deadline_ms - loop_.now_ms(), 1));
    fields.remove(http::kGrpcTimeoutField);
    add(http::kGrpcTimeoutField, timeout);
  }
  for (const http::Field& field : fields) {
    if (!kOfHttp1.has(field.id)) add(field.name, field.value);
  }
  return bytes;
}

void H2Stream::start_exchange(const Exchange& exchange) {
  exchange_ = exchange;
  if (connection_ == nullptr) return deferred_dispatch_.schedule();
  std::string timeout;
  http::h2::HeaderNvList& fields = http::h2::HeaderNvList::scratch();
  // Fail early, because some servers close the whole connection on an oversized header list.
  if (build_header_list(timeout, fields) > connection_->max_header_list_bytes()) {
    return fail({ErrorCode::kTooLarge, ErrorSource::kClient, false,
                 "the request's header is larger than the origin allows"});
  }
  id_ = connection_->submit_request(*this, fields, exchange_.request->has_body());
  if (id_ == 0)
    return fail(
        {ErrorCode::kClosed, ErrorSource::kOrigin, true, "accepts no more streams on this connection"});
  update_timeout();
}

void H2Stream::send_pending_request_data() {
  if (connection_ == nullptr) return;
  connection_->resume_request_body(id_);
  update_timeout();
}

OutgoingRequest::BodyPiece H2Stream::next_body_piece(std::size_t max_bytes) {
  const OutgoingRequest::BodyPiece piece = exchange_.request->consume_body(max_bytes);
  if (piece.bytes.empty() && !piece.is_last) return piece;
  has_request_progress_ = true;
  deferred_dispatch_.schedule();
  update_timeout();
  return piece;
}

// --- Receiving the response

void H2Stream::on_field(std::string_view name, std::string_view value) {
  if (name == ":status" && value >= "200" && connection_ != nullptr)
    connection_->stream().record_response(value >= "400");
  const H2ResponseBuffer::FieldError fault = response_.add_field(name, value);
  if (fault == H2ResponseBuffer::FieldError::kBadField)
    fail({ErrorCode::kInvalid, ErrorSource::kOrigin, true, "sent a malformed header field"});
  if (fault == H2ResponseBuffer::FieldError::kTooLarge) {
    fail({ErrorCode::kTooLarge, ErrorSource::kOrigin, false,
          "sent a header that exceeds upstream.response_header or response_header_count"});
  }
}

void H2Stream::on_header_block_end(bool is_last) {
  response_.end_header_block(is_last);
  if (response_.interim_response_count() > exchange_.interim_responses)
    return fail({ErrorCode::kTooLarge, ErrorSource::kOrigin, false, "sent too many interim responses"});
  deferred_dispatch_.schedule();
  if (is_last) detach_from_connection();
  update_timeout();
}

void H2Stream::on_data(std::string_view bytes) {
  if (bytes.empty()) return;
  response_.add_body(bytes);
  window_.on_bytes_received(bytes.size());
  deferred_dispatch_.schedule();
  update_timeout();
}

void H2Stream::on_data_end() {
  response_.end_body();
  deferred_dispatch_.schedule();
  detach_from_connection();
}

void H2Stream::fail(Error error, ExchangeFailure::Processing processing) {
  // As in HTTP/1.1, the response is complete, and its client may have sent the next request already. Only a
  // gRPC call needs its trailers.
  if (error.code == ErrorCode::kClosed && !exchange_.call && response_.has_all_announced_bytes())
    return on_data_end();
  if (!is_sent_) processing = ExchangeFailure::Processing::kNotReceived;
  // Once a response has begun, the request cannot count as unprocessed, whatever the error code.
  if (response_.has_response_begun() || error.source != ErrorSource::kOrigin)
    processing = ExchangeFailure::Processing::kUnknown;
  failure_ = ExchangeFailure{std::move(error), response_.has_response_begun(), processing};
  detach_from_connection();
  if (exchange_.callbacks != nullptr) deferred_dispatch_.schedule();
}

// --- Delivering the response

void H2Stream::deliver_head(const H2ResponseBuffer::Head& from) {
  http::ResponseHead head;
  head.status = from.status;
  head.version = http::Version::kHttp2;
  http::parse_header_block(from.block, head.fields);
  if (head.status == 100) return;
  if (head.status < 200) return exchange_.callbacks->on_informational(head);
  const bool is_bodiless = exchange_.is_head_request || head.status == 204 || head.status == 304;
  std::optional<std::uint64_t> length = declared_content_length(head);
  // Set the length of an empty body to 0, except for a gRPC trailers-only response, which must be forwarded
  // unchanged.
  if (!length && from.is_last && !is_bodiless && !http::parse_grpc_status(head.fields)) length = 0;
  exchange_.callbacks->on_head(head, length, from.is_last || is_bodiless);
}

void H2Stream::dispatch_events() {
  const DestructionGuard::Scope scope(life_);
  while (const std::optional<H2ResponseBuffer::Head> head = response_.pop_head()) {
    deliver_head(*head);
    if (!scope.alive()) return;
  }
  while (!is_paused_ && response_.has_body()) {
    SharedBytes bytes = response_.pop_body();
    window_.on_bytes_consumed(bytes.size, loop_.now_ms());
    exchange_.callbacks->on_body(std::move(bytes));
    if (!scope.alive()) return;
  }
  if (connection_ != nullptr && !is_paused_) connection_->send_window_update(id_, window_);
  if (std::exchange(has_request_progress_, false)) exchange_.callbacks->on_request_progress();
  if (!scope.alive() || response_.has_body() || connection_ != nullptr) return;
  deferred_dispatch_.cancel();
  if (failure_) return exchange_.callbacks->on_failed(*std::move(failure_));
  const std::string block = response_.take_trailers();
  http::FieldList trailers;
  http::parse_header_block(block, trailers);
  exchange_.callbacks->on_complete(trailers, false);
}

void H2Stream::pause_response_body() {
  is_paused_ = true;
  update_timeout();
}

void H2Stream::resume_response_body() {
  if (!std::exchange(is_paused_, false)) return;
  deferred_dispatch_.schedule();
  update_timeout();
}

// --- Timeouts

void H2Stream::set_timeouts(const ExchangeTimeouts& timeouts) {
  exchange_.timeouts = timeouts;
  update_timeout();
}

void H2Stream::update_timeout() {
  std::optional<std::int64_t> wait_ms;
  if (connection_ != nullptr && !is_paused_) wait_ms = current_timeout_ms(exchange_, response_.has_head());
  if (wait_ms)
    deadline_.arm(*wait_ms);
  else
    deadline_.cancel();
}

void H2Stream::on_deadline() { fail(exchange_timeout_error(exchange_, response_.has_head())); }

}  // namespace meridian::upstream

#include "origin/upstream/h2_stream.h"

#include <algorithm>
#include <utility>

#include "lib/http/grpc.h"
#include "origin/upstream/h2_connection.h"

namespace meridian::upstream {

H2Stream::H2Stream(H2Connection& connection)
    : loop_(connection.loop()),
      connection_(&connection),
      call_idle_ms_(connection.options().grpc_idle_timeout_ms),
      inbox_(connection.target().options().limits),
      window_(H2Connection::kFirstWindowBytes, connection.most_window_bytes()),
      deadline_(loop_, [this] { on_deadline(); }),
      news_(loop_, [this] { tell_user(); }) {
  connection.attach(*this);
}

H2Stream::~H2Stream() { leave(); }

void H2Stream::leave() {
  deadline_.cancel();
  if (connection_ != nullptr)
    std::exchange(connection_, nullptr)->detach(*this, is_sent_ && !inbox_.is_whole());
}

// --- the request

// Returns the size of the fields as SETTINGS_MAX_HEADER_LIST_SIZE counts it. `timeout` holds a value.
std::size_t H2Stream::list_request(std::string& timeout, http::h2::NameValues& to) {
  using http::FieldId;
  constexpr http::FieldSet kOfHttp1 = {FieldId::kHost,      FieldId::kConnection, FieldId::kProxyConnection,
                                       FieldId::kKeepAlive, FieldId::kTe,         FieldId::kTransferEncoding,
                                       FieldId::kUpgrade};
  std::size_t bytes = 0;
  const auto add = [&](std::string_view name, std::string_view value) {
    constexpr std::size_t kFieldBytes = 32;
    to.add(name, value);
    bytes += name.size() + value.size() + kFieldBytes;
  };
  const Outgoing::Head head = exchange_.request->take_head();
  http::FieldList fields;
  http::parse_block(head.block, fields);
  add(":method", head.method);
  add(":scheme", connection_->target().url().tls ? "https" : "http");
  add(":path", head.path);
  add(":authority", fields.value(FieldId::kHost));
  if (exchange_.takes_trailers) add("te", "trailers");
  // The time that the call has spent here is no longer the origin's.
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

void H2Stream::begin(const Exchange& exchange) {
  exchange_ = exchange;
  if (connection_ == nullptr) return news_.schedule();
  std::string timeout;
  http::h2::NameValues& fields = http::h2::scratch_name_values();
  // Some servers end the whole connection for such a request.
  if (list_request(timeout, fields) > connection_->most_field_bytes()) {
    return fail({ErrorCode::kTooLarge, ErrorSource::kClient, false,
                 "the request's header is larger than the origin allows"});
  }
  id_ = connection_->submit(*this, fields, exchange_.request->has_body());
  if (id_ == 0)
    return fail(
        {ErrorCode::kClosed, ErrorSource::kOrigin, true, "accepts no more streams on this connection"});
  arm();
}

void H2Stream::send_more() {
  if (connection_ == nullptr) return;
  connection_->resume_body(id_);
  arm();
}

Outgoing::Piece H2Stream::next_piece(std::size_t most_bytes) {
  const Outgoing::Piece piece = exchange_.request->take_piece(most_bytes);
  if (piece.bytes.empty() && !piece.is_last) return piece;
  has_moved_ = true;
  news_.schedule();
  arm();
  return piece;
}

// --- the response, as it comes

void H2Stream::on_field(std::string_view name, std::string_view value) {
  const H2Inbox::Fault fault = inbox_.add_field(name, value);
  if (fault == H2Inbox::Fault::kBadField)
    fail({ErrorCode::kInvalid, ErrorSource::kOrigin, true, "sent a malformed header field"});
  if (fault == H2Inbox::Fault::kTooLarge) {
    fail({ErrorCode::kTooLarge, ErrorSource::kOrigin, false,
          "sent a header that exceeds upstream.response_header or response_header_count"});
  }
}

void H2Stream::on_fields_end(bool is_last) {
  inbox_.end_fields(is_last);
  if (inbox_.interim_heads() > exchange_.interim_responses)
    return fail({ErrorCode::kTooLarge, ErrorSource::kOrigin, false, "sent too many interim responses"});
  news_.schedule();
  if (is_last) leave();
  arm();
}

void H2Stream::on_data(std::string_view bytes) {
  if (bytes.empty()) return;
  inbox_.add_body(bytes);
  window_.hold(bytes.size());
  news_.schedule();
  arm();
}

void H2Stream::on_data_end() {
  inbox_.end_body();
  news_.schedule();
  leave();
}

void H2Stream::fail(Error error, ExchangeFailure::Work work) {
  if (!is_sent_) work = ExchangeFailure::Work::kMissed;
  // Whatever the origin says now, it has begun.
  if (inbox_.has_begun() || error.source != ErrorSource::kOrigin) work = ExchangeFailure::Work::kUnknown;
  failure_ = ExchangeFailure{std::move(error), inbox_.has_begun(), work};
  leave();
  if (exchange_.user != nullptr) news_.schedule();
}

// --- the response, as the user gets it

void H2Stream::tell_head(const H2Inbox::Head& from) {
  http::ResponseHead head;
  head.status = from.status;
  head.version = http::Version::kHttp2;
  http::parse_block(from.block, head.fields);
  if (head.status == 100) return;
  if (head.status < 200) return exchange_.user->on_informational(head);
  is_event_stream_ = is_event_stream(head);
  arm();
  const bool is_bodiless = exchange_.to_head || head.status == 204 || head.status == 304;
  std::optional<std::uint64_t> length = announced_length(head);
  // A status of gRPC in a head goes on as it came.
  if (!length && from.is_last && !is_bodiless && !http::grpc_code_in(head.fields)) length = 0;
  exchange_.user->on_head(head, length, from.is_last || is_bodiless);
}

void H2Stream::tell_user() {
  const Lifeline::Scope scope(life_);
  while (const std::optional<H2Inbox::Head> head = inbox_.take_head()) {
    tell_head(*head);
    if (!scope.alive()) return;
  }
  while (!is_paused_ && inbox_.has_body()) {
    Slice bytes = inbox_.take_body();
    window_.take(bytes.size, loop_.now_ms());
    exchange_.user->on_body(std::move(bytes));
    if (!scope.alive()) return;
  }
  if (connection_ != nullptr && !is_paused_) connection_->open_window(id_, window_);
  if (std::exchange(has_moved_, false)) exchange_.user->on_request_progress();
  if (!scope.alive() || inbox_.has_body() || connection_ != nullptr) return;
  news_.cancel();
  if (failure_) return exchange_.user->on_failed(*std::move(failure_));
  const std::string block = inbox_.take_trailers();
  http::FieldList trailers;
  http::parse_block(block, trailers);
  exchange_.user->on_complete(trailers, false);
}

void H2Stream::pause() {
  is_paused_ = true;
  arm();
}

void H2Stream::resume() {
  if (!std::exchange(is_paused_, false)) return;
  news_.schedule();
  arm();
}

// --- deadlines

void H2Stream::arm() {
  std::optional<std::int64_t> wait_ms;
  if (connection_ != nullptr && !is_paused_ && !is_event_stream_) {
    if (!exchange_.call)
      wait_ms = time_to_wait_ms(exchange_, inbox_.has_head());
    else if (call_idle_ms_ > 0)
      wait_ms = call_idle_ms_;
  }
  if (wait_ms)
    deadline_.arm(*wait_ms);
  else
    deadline_.cancel();
}

// A silent call is no fault of the origin.
void H2Stream::on_deadline() {
  if (exchange_.call) {
    return fail({ErrorCode::kTimeout, ErrorSource::kEdge, false,
                 "the call carried no data for longer than upstream.grpc_idle_timeout"});
  }
  fail({ErrorCode::kTimeout, ErrorSource::kOrigin, true, why_timed_out(exchange_, inbox_.has_head())});
}

}  // namespace meridian::upstream

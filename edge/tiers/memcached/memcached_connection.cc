#include "edge/tiers/memcached/memcached_connection.h"

#include <algorithm>
#include <array>
#include <utility>

namespace meridian::memcached {
namespace {

// Maximum number of iovecs per write call.
constexpr std::size_t kMaxParts = 64;

}  // namespace

MemcachedConnection::MemcachedConnection(EventLoop& loop, Resolver& resolver, ServerPool& pool,
                                         ServerState& server)
    : loop_(loop),
      resolver_(resolver),
      pool_(pool),
      server_(server),
      reader_(pool.options().max_object_bytes + kFixedBytes),
      deadline_(loop, [this] { fail_pending_requests(ErrorCode::kTimeout); }),
      flush_soon_(loop, [this] { flush(); }) {}

MemcachedConnection::~MemcachedConnection() {
  // `failing_` is set if a callback in fail_pending_requests() is destroying this connection. Detach the
  // lookups that have not been notified yet, so that their destructors do not use this connection.
  if (failing_ != nullptr) {
    for (PendingRequest& request : *failing_) {
      if (request.lookup != nullptr) request.lookup->detach_from_request();
    }
  }
  for (PendingRequest& request : pending_) {
    if (request.lookup != nullptr) request.lookup->detach_from_request();
    if (!request.is_reported) server_.breaker.record_abandoned(request.pass);
  }
  server_.waiting.fetch_sub(pending_.size(), std::memory_order_relaxed);
  server_.waiting_bytes.fetch_sub(write_bytes_, std::memory_order_relaxed);
}

PendingRequest& MemcachedConnection::enqueue_request(PendingRequest::Kind kind, const MemcachedKey& key,
                                                     CircuitBreaker::Admission pass) {
  server_.waiting.fetch_add(1, std::memory_order_relaxed);
  pending_.push_back({.kind = kind, .key = key, .pass = pass, .sent_ms = loop_.now_ms()});
  if (pending_.size() == 1) update_reply_deadline();
  if (state_ == State::kIdle) open();
  flush_soon_.schedule();
  return pending_.back();
}

std::unique_ptr<GetOperation> MemcachedConnection::get(const MemcachedKey& wire_key, std::string_view key,
                                                       GetOperation::Done done) {
  if (is_queue_full()) return server_.count_result(GetResult::kShed), nullptr;
  const CircuitBreaker::Admission pass = check_circuit_breaker();
  if (pass == CircuitBreaker::Admission::kRefused) return server_.count_result(GetResult::kRefused), nullptr;
  auto lookup = std::make_unique<GetOperation>(loop_, *this, key, std::move(done));
  PendingRequest& request = enqueue_request(PendingRequest::Kind::kGet, wire_key, pass);
  request.lookup = lookup.get();
  lookup->attach_to_request(request, pool_.options().get_budget_ms);
  send(std::string("get ").append(wire_key.view()).append("\r\n"));
  return lookup;
}

void MemcachedConnection::set(const MemcachedKey& key, const Object& object, std::uint32_t keep_s) {
  const std::uint64_t bytes = object_content_bytes(object) + kFixedBytes;
  // Workers that pass this check at the same moment can exceed the budget by one object each.
  if (is_queue_full() ||
      server_.waiting_bytes.load(std::memory_order_relaxed) + bytes > pool_.options().write_queue_bytes)
    return server_.count_result(WriteResult::kShed);
  const CircuitBreaker::Admission pass = check_circuit_breaker();
  if (pass == CircuitBreaker::Admission::kRefused) return server_.count_result(WriteResult::kRefused);
  EncodedValue value = encode_object(object);
  enqueue_request(PendingRequest::Kind::kSet, key, pass).write_bytes = bytes;
  write_bytes_ += bytes;
  server_.waiting_bytes.fetch_add(bytes, std::memory_order_relaxed);
  send(std::string("set ").append(key.view()).append(" 0 ") + std::to_string(keep_s) + " " +
       std::to_string(value.size()) + "\r\n" + value.front);
  if (value.body.size != 0) unsent_.push_back(std::move(value.body));
  send(std::string(value.checksum.data(), value.checksum.size()) + "\r\n");
}

void MemcachedConnection::remove(const MemcachedKey& key) {
  const CircuitBreaker::Admission pass =
      is_queue_full() ? CircuitBreaker::Admission::kRefused : check_circuit_breaker();
  if (pass == CircuitBreaker::Admission::kRefused) return server_.count_result(RemovalResult::kFailed);
  enqueue_request(PendingRequest::Kind::kDelete, key, pass);
  send(std::string("delete ").append(key.view()).append("\r\n"));
}

void MemcachedConnection::request_stats() {
  const CircuitBreaker::Admission pass =
      is_queue_full() ? CircuitBreaker::Admission::kRefused : check_circuit_breaker();
  if (pass == CircuitBreaker::Admission::kRefused) return;
  enqueue_request(PendingRequest::Kind::kStats, MemcachedKey({}), pass);
  send("stats\r\n");
}

void MemcachedConnection::abandon_get(PendingRequest& request, GetResult why) {
  server_.count_result(why);
  request.lookup = nullptr;
  request.abandon_reason = why;
  if (why == GetResult::kLate) report_to_breaker(request, false);
}

void MemcachedConnection::report_to_breaker(PendingRequest& request, bool is_success) {
  if (std::exchange(request.is_reported, true)) return;
  if (is_success) {
    server_.breaker.record_success(request.pass);
    server_.consecutive_failures.store(0, std::memory_order_relaxed);
  } else {
    server_.breaker.record_failure(request.pass, loop_.now_ms());
  }
}

void MemcachedConnection::open() {
  state_ = State::kConnecting;
  server_.connects.fetch_add(1, std::memory_order_relaxed);
  opening_ = connect_to_host(
      loop_, resolver_, {server_.address.host, server_.address.port},
      {.timeout_ms = pool_.options().timeout_ms, .tls = nullptr, .server_name = {}}, unanswered_,
      [this](Result<std::unique_ptr<Stream>> stream) { on_connected(std::move(stream)); });
}

void MemcachedConnection::on_connected(Result<std::unique_ptr<Stream>> stream) {
  const std::unique_ptr<AsyncOperation> done = std::move(opening_);
  if (!stream) return fail_pending_requests(stream.error().code);
  stream_ = std::move(*stream);
  stream_->set_handler(this);
  reader_.reset();
  state_ = State::kOpen;
  flush();
}

void MemcachedConnection::close() {
  state_ = State::kIdle;
  opening_.reset();
  stream_.reset();
  unsent_.clear();
  deadline_.cancel();
  flush_soon_.cancel();
}

void MemcachedConnection::fail_pending_requests(ErrorCode cause) {
  close();
  if (!pending_.empty()) {
    server_.last_failure.store(cause, std::memory_order_relaxed);
    server_.consecutive_failures.fetch_add(1, std::memory_order_relaxed);
  }
  server_.waiting.fetch_sub(pending_.size(), std::memory_order_relaxed);
  server_.waiting_bytes.fetch_sub(std::exchange(write_bytes_, 0), std::memory_order_relaxed);
  // Moving the deque keeps the element addresses that lookups point to. Requests made by the callbacks go to
  // a new connection.
  std::deque<PendingRequest> failed = std::exchange(pending_, {});
  for (PendingRequest& request : failed) report_to_breaker(request, false);
  const DestructionGuard::Scope scope(lifeline_);
  failing_ = &failed;
  for (PendingRequest& request : failed) {
    complete_request(request, Outcome::kFailed);
    if (!scope.alive()) return;
  }
  failing_ = nullptr;
}

void MemcachedConnection::update_reply_deadline() {
  if (pending_.empty()) return deadline_.cancel();
  const std::int64_t waited_ms = loop_.now_ms() - pending_.front().sent_ms;
  deadline_.arm(std::max<std::int64_t>(pool_.options().timeout_ms - waited_ms, 0));
}

void MemcachedConnection::flush() {
  if (state_ != State::kOpen) return;
  while (!unsent_.empty()) {
    std::array<iovec, kMaxParts> parts;
    const std::size_t count = std::min(unsent_.size(), parts.size());
    for (std::size_t i = 0; i < count; ++i) parts[i] = {const_cast<char*>(unsent_[i].data), unsent_[i].size};
    const IoResult result = stream_->write(parts.data(), static_cast<int>(count));
    if (result.kind == IoResult::Kind::kWouldBlock) break;
    if (result.kind != IoResult::Kind::kOk) return fail_pending_requests(ErrorCode::kClosed);
    std::size_t sent = result.bytes;
    while (sent != 0 && sent >= unsent_.front().size) {
      sent -= unsent_.front().size;
      unsent_.pop_front();
    }
    if (sent != 0) unsent_.front() = unsent_.front().subrange(sent, unsent_.front().size - sent);
  }
  stream_->set_interest(true, !unsent_.empty());
}

void MemcachedConnection::on_readable() {
  for (;;) {
    const std::span<char> buffer = reader_.receive_buffer();
    const IoResult result = stream_->read(buffer.data(), buffer.size());
    if (result.kind == IoResult::Kind::kWouldBlock) return;
    if (result.kind != IoResult::Kind::kOk) return fail_pending_requests(ErrorCode::kClosed);
    reader_.commit_received_bytes(result.bytes);
    if (!process_replies() || result.bytes < buffer.size()) return;
  }
}

bool MemcachedConnection::process_replies() {
  for (;;) {
    Reply reply = reader_.parse_next_reply();
    if (reply.kind == Reply::Kind::kNeedMoreData) return true;
    if (!handle_reply(std::move(reply))) return false;
  }
}

bool MemcachedConnection::abort_connection() {
  fail_pending_requests(ErrorCode::kInvalid);
  return false;
}

bool MemcachedConnection::handle_reply(Reply reply) {
  using Kind = Reply::Kind;
  if (reply.kind == Kind::kTooManyConnections) pool_.record_refused_connection(server_, loop_.now_ms());
  if (reply.kind == Kind::kTooManyConnections || pending_.empty() || reply.kind == Kind::kProtocolError)
    return abort_connection();
  if (reply.kind == Kind::kServerError) return finish_oldest_request(Outcome::kDeclined);
  switch (pending_.front().kind) {
    case PendingRequest::Kind::kGet:
      return handle_get_reply(std::move(reply));
    case PendingRequest::Kind::kSet:
      if (reply.kind == Kind::kStored) return finish_oldest_request(Outcome::kDone);
      return reply.kind == Kind::kNotStored ? finish_oldest_request(Outcome::kDeclined) : abort_connection();
    case PendingRequest::Kind::kDelete:
      return reply.kind == Kind::kDeleted || reply.kind == Kind::kNotFound
                 ? finish_oldest_request(Outcome::kDone)
                 : abort_connection();
    case PendingRequest::Kind::kStats:
      return handle_stats_reply(reply);
  }
  return abort_connection();
}

bool MemcachedConnection::handle_get_reply(Reply reply) {
  PendingRequest& request = pending_.front();
  if (reply.kind == Reply::Kind::kEnd) return finish_oldest_request(Outcome::kDone);
  const bool is_first = request.value.data == nullptr && request.reject == RejectReason::kNone;
  if (!is_first) return abort_connection();
  if (reply.kind == Reply::Kind::kTooLarge) {
    request.reject = RejectReason::kTooLarge;
  } else if (reply.kind == Reply::Kind::kValue && reply.name == request.key.view()) {
    request.value = std::move(reply.value);
  } else {
    return abort_connection();
  }
  return true;
}

bool MemcachedConnection::handle_stats_reply(const Reply& reply) {
  if (reply.kind == Reply::Kind::kEnd) return finish_oldest_request(Outcome::kDone);
  if (reply.kind != Reply::Kind::kStat) return abort_connection();
  const std::array<std::pair<std::string_view, AtomicCounter*>, 4> wanted = {
      {{"curr_items", &server_.objects},
       {"bytes", &server_.bytes},
       {"limit_maxbytes", &server_.capacity_bytes},
       {"evictions", &server_.evictions}}};
  for (const auto& [name, to] : wanted) {
    if (reply.name == name) to->store(reply.number, std::memory_order_relaxed);
  }
  return true;
}

bool MemcachedConnection::finish_oldest_request(Outcome outcome) {
  PendingRequest request = std::move(pending_.front());
  pending_.pop_front();
  server_.waiting.fetch_sub(1, std::memory_order_relaxed);
  write_bytes_ -= request.write_bytes;
  server_.waiting_bytes.fetch_sub(request.write_bytes, std::memory_order_relaxed);
  update_reply_deadline();
  const DestructionGuard::Scope scope(lifeline_);
  complete_request(request, outcome);
  return scope.alive();
}

void MemcachedConnection::complete_request(PendingRequest& request, Outcome outcome) {
  const bool is_done = outcome == Outcome::kDone;
  switch (request.kind) {
    case PendingRequest::Kind::kGet:
      return complete_get(request, outcome);
    case PendingRequest::Kind::kSet:
      server_.count_result(is_done ? WriteResult::kStored : WriteResult::kFailed);
      break;
    case PendingRequest::Kind::kDelete:
      server_.count_result(is_done ? RemovalResult::kDone : RemovalResult::kFailed);
      break;
    case PendingRequest::Kind::kStats:
      break;
  }
  report_to_breaker(request, outcome != Outcome::kFailed);
}

void MemcachedConnection::complete_get(PendingRequest& request, Outcome outcome) {
  if (request.lookup == nullptr) {
    if (outcome == Outcome::kDone && request.abandon_reason == GetResult::kLate) {
      server_.late_answers.fetch_add(1, std::memory_order_relaxed);
    }
    return report_to_breaker(request, outcome != Outcome::kFailed);
  }
  ObjectDecodeResult decoded{.object = {}, .reject = request.reject};
  GetResult how = GetResult::kFailed;
  if (outcome == Outcome::kDone) {
    if (request.value.data != nullptr) decoded = decode_object(request.value, request.lookup->key());
    how = decoded.object                          ? GetResult::kHit
          : decoded.reject == RejectReason::kNone ? GetResult::kMiss
                                                  : GetResult::kRejected;
  }
  if (how == GetResult::kRejected) {
    server_.rejects[static_cast<std::size_t>(decoded.reject)].fetch_add(1, std::memory_order_relaxed);
  }
  server_.count_result(how);
  // A corrupt or foreign value counts as a server failure, like a timeout.
  const bool is_corrupt = decoded.reject != RejectReason::kNone && decoded.reject != RejectReason::kTooLarge;
  report_to_breaker(request, outcome != Outcome::kFailed && !is_corrupt);
  // The callback may destroy both the lookup and this connection.
  std::exchange(request.lookup, nullptr)->complete(std::move(decoded.object));
}

}  // namespace meridian::memcached

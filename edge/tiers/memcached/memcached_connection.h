#pragma once

#include <deque>
#include <memory>
#include <string_view>
#include <vector>

#include "edge/tiers/memcached/get_operation.h"
#include "edge/tiers/memcached/reply.h"
#include "edge/tiers/memcached/server_pool.h"
#include "lib/net/loop/destruction_guard.h"
#include "lib/net/loop/event_loop.h"
#include "lib/net/socket/connect_any.h"
#include "lib/net/stream.h"

namespace meridian::memcached {

// A memcached request that is waiting for its reply.
struct PendingRequest {
  enum class Kind : std::uint8_t { kGet, kSet, kDelete, kStats };
  Kind kind;
  MemcachedKey key;
  CircuitBreaker::Admission pass;
  std::int64_t sent_ms;
  std::uint64_t write_bytes = 0;   // value size of a set request
  GetOperation* lookup = nullptr;  // the get that waits for the reply; nullptr once it has stopped waiting
  GetResult abandon_reason = GetResult::kHit;  // reason why the get stopped waiting (timeout or cancellation)
  bool is_reported = false;                    // true once the outcome was reported to the circuit breaker
  SharedBytes value = {};                      // value received for a get, held until the END line
  RejectReason reject = RejectReason::kNone;
};

// One worker's connection to one memcached server, opened on demand. Requests are pipelined and answered in
// order. Each server has its own connection, so that a stalled server delays only its own keys. When the
// oldest request has waited for `timeout`, the connection is closed and all its requests fail. Non-blocking;
// runs on the worker's event loop and is owned by its MemcachedTier.
class MemcachedConnection final : private StreamHandler {
 public:
  MemcachedConnection(EventLoop& loop, Resolver& resolver, ServerPool& pool, ServerState& server);
  ~MemcachedConnection();
  MemcachedConnection(const MemcachedConnection&) = delete;
  MemcachedConnection& operator=(const MemcachedConnection&) = delete;

  // Sends a get. Returns nullptr, and does not call `done`, if the queue is full or the circuit breaker is
  // open.
  std::unique_ptr<GetOperation> get(const MemcachedKey& wire_key, std::string_view key,
                                    GetOperation::Done done);
  void set(const MemcachedKey& key, const Object& object, std::uint32_t keep_s);
  void remove(const MemcachedKey& key);
  void request_stats();
  bool is_idle() const { return pending_.empty(); }

  // Detaches a get that has timed out or was cancelled from its pending request.
  void abandon_get(PendingRequest& request, GetResult why);

 private:
  enum class State : std::uint8_t { kIdle, kConnecting, kOpen };

  enum class Outcome : std::uint8_t {
    kDone,
    kDeclined,  // the server is healthy but refused the request
    kFailed,
  };

  bool is_queue_full() const { return pending_.size() >= pool_.options().queue; }
  CircuitBreaker::Admission check_circuit_breaker() { return server_.breaker.try_admit(loop_.now_ms()); }
  PendingRequest& enqueue_request(PendingRequest::Kind kind, const MemcachedKey& key,
                                  CircuitBreaker::Admission pass);
  void send(std::string_view text) { unsent_.push_back(SharedBytes::copy_of(text)); }

  void open();
  void on_connected(Result<std::unique_ptr<Stream>> stream);
  void close();
  // Closes the connection and fails all pending requests. The callbacks may destroy this object.
  void fail_pending_requests(ErrorCode cause);
  void update_reply_deadline();
  void flush();
  void on_readable() override;
  void on_writable() override { flush(); }

  // The following reply handlers return false if the connection was closed or destroyed, which a reply's
  // callback may cause.
  bool process_replies();
  bool handle_reply(Reply reply);
  bool handle_get_reply(Reply reply);
  bool handle_stats_reply(const Reply& reply);
  bool abort_connection();
  bool finish_oldest_request(Outcome outcome);

  void complete_request(PendingRequest& request, Outcome outcome);
  void complete_get(PendingRequest& request, Outcome outcome);
  void report_to_breaker(PendingRequest& request, bool is_success);

  EventLoop& loop_;
  Resolver& resolver_;
  ServerPool& pool_;
  ServerState& server_;
  State state_ = State::kIdle;
  UnresponsiveAddresses unanswered_;
  std::unique_ptr<AsyncOperation> opening_;
  std::unique_ptr<Stream> stream_;
  ReplyReader reader_;
  std::deque<PendingRequest> pending_;
  std::deque<PendingRequest>* failing_ = nullptr;  // the requests being failed, while their callbacks run
  std::deque<SharedBytes> unsent_;
  std::uint64_t write_bytes_ = 0;
  Timer deadline_;
  DeferredCall flush_soon_;
  DestructionGuard lifeline_;
};

}  // namespace meridian::memcached

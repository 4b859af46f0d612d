#pragma once

#include <deque>
#include <memory>
#include <string_view>
#include <vector>

#include "edge/tiers/memcached/lookup.h"
#include "edge/tiers/memcached/reply.h"
#include "edge/tiers/memcached/server_pool.h"
#include "lib/net/connect.h"
#include "lib/net/event_loop.h"
#include "lib/net/lifeline.h"
#include "lib/net/stream.h"

namespace meridian::memcached {

// A request to a server that is not answered yet.
struct PendingRequest {
  enum class Kind : std::uint8_t { kGet, kSet, kDelete, kStats };
  Kind kind;
  WireKey key;
  CircuitBreaker::Admission pass;
  std::int64_t sent_ms;
  std::uint64_t write_bytes = 0;   // of a set
  GetOperation* lookup = nullptr;  // the get that waits for the answer; nullptr when it no longer waits
  GetResult abandon_reason = GetResult::kHit;  // why the get no longer waits
  bool is_reported = false;                    // the outcome was reported to the breaker
  SharedBytes value = {};                      // of a get, until its END
  RejectReason reject = RejectReason::kNone;
};

// One worker's connection to one server. The connection is opened when it is needed. Requests are sent
// without waiting for earlier answers (pipelining), and answered in order. Each server has its own
// connection, so that a frozen server delays only its own keys. When the oldest request has waited for
// `timeout`, the connection is closed and all its requests fail. Lives on its worker's loop; nothing blocks.
// Owned by the worker's tier.
class MemcachedConnection final : private StreamHandler {
 public:
  MemcachedConnection(EventLoop& loop, Resolver& resolver, ServerPool& pool, Server& server);
  ~MemcachedConnection();
  MemcachedConnection(const MemcachedConnection&) = delete;
  MemcachedConnection& operator=(const MemcachedConnection&) = delete;

  // Returns nullptr if the request was refused, which is counted; `done` is then not called.
  std::unique_ptr<GetOperation> get(const WireKey& wire_key, std::string_view key, GetOperation::Done done);
  void set(const WireKey& key, const Object& object, std::uint32_t keep_s);
  void remove(const WireKey& key);
  void request_stats();
  bool idle() const { return pending_.empty(); }

  // Call this when a get no longer waits for its answer.
  void abandon_get(PendingRequest& request, GetResult why);

 private:
  enum class State : std::uint8_t { kIdle, kConnecting, kOpen };

  // The outcome of a request.
  enum class Outcome : std::uint8_t {
    kDone,
    kDeclined,  // the server works, and refused
    kFailed,
  };

  bool is_full() const { return pending_.size() >= pool_.options().queue; }
  CircuitBreaker::Admission check_breaker() { return server_.breaker.try_admit(loop_.now_ms()); }
  PendingRequest& enqueue_request(PendingRequest::Kind kind, const WireKey& key,
                                  CircuitBreaker::Admission pass);
  void send(std::string_view text) { unsent_.push_back(SharedBytes::copy_of(text)); }

  void open();
  void connect_to(const std::vector<SocketAddress>& addresses);
  void on_connected(Result<std::unique_ptr<Stream>> stream);
  void close();
  // Closes the connection and fails all waiting requests. May destroy the line.
  void fail_all();
  void set_deadline();
  void flush();
  void on_readable() override;
  void on_writable() override { flush(); }

  // These return whether the line still exists, because replies lead to callbacks that may destroy it.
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
  Server& server_;
  State state_ = State::kIdle;
  std::unique_ptr<Operation> opening_;
  std::unique_ptr<Stream> stream_;
  std::size_t attempts_ = 0;  // which of the server's addresses is next
  ReplyReader reader_;
  std::deque<PendingRequest> pending_;
  std::deque<PendingRequest>* failing_ = nullptr;  // while their callbacks run
  std::deque<SharedBytes> unsent_;
  std::uint64_t write_bytes_ = 0;
  Timer deadline_;
  DeferredCall flush_soon_;
  DeferredCall fail_soon_;
  DestructionGuard lifeline_;
};

}  // namespace meridian::memcached

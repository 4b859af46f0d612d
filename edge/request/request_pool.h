#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <vector>

#include "edge/access/verified_memory.h"
#include "edge/fill/loop_context.h"
#include "edge/request/peer/catch_up_queue.h"
#include "edge/request/request.h"
#include "edge/request/tunnel/open_tunnels.h"
#include "edge/sites/client_traffic.h"
#include "edge/telemetry/access_log.h"
#include "edge/telemetry/live_requests.h"
#include "lib/http/server.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// The requests of one loop: creates them, counts and logs each one that has ended, and reuses its memory.
// Belongs to that loop.
class RequestPool {
 public:
  RequestPool(LoopContext& context, AccessLog& log, OpenTunnels& tunnels);
  ~RequestPool();
  RequestPool(const RequestPool&) = delete;
  RequestPool& operator=(const RequestPool&) = delete;

  // Call this before the first request: sets the counter of client locations.
  void set_traffic_counter(ClientTrafficSampler& traffic) { traffic_ = &traffic; }
  void begin(http::Exchange& exchange);
  // The exchange is over.
  void release(Request& request, bool completed);
  // A request was refused before it was read whole.
  void log_refused(const http::BadRequest& bad, const SocketAddress& client);
  // Hands the buffered lines to the access log.
  void flush_log();
  // Answers these queries of operators from the requests that end from now on.
  void set_live_queries(const live::ActiveQueries& questions);
  // The answers to those questions since the last call.
  std::vector<live::PartialQueryResult> take_live_results();

  // --- for requests ---
  PurgeWaitQueue& purge_wait_queue() { return purge_wait_queue_; }
  OpenTunnels& tunnels() { return tunnels_; }
  CredentialCache& credential_cache() { return credential_cache_; }

 private:
  void record_metrics(const Request& request, bool completed);
  void finish_trace(Request& request, bool completed);
  RequestRecord make_log_record(const Request& request, bool completed) const;
  void feed_live_queries(const Request& request, bool completed);
  void log(const Request& request, bool completed);
  template <class Record>
  void log_line(const Record& record);

  LoopContext& context_;
  OpenTunnels& tunnels_;
  ClientTrafficSampler* traffic_ = nullptr;
  PurgeWaitQueue purge_wait_queue_;
  CredentialCache credential_cache_;
  std::vector<std::unique_ptr<Request>> requests_;  // all that this loop has ever made
  std::vector<Request*> free_;
  std::unique_ptr<LiveRequestCollector> live_;  // nullptr: nobody asks
  LogBuffer log_;
  Timer log_timer_;
  std::int64_t flushed_ms_ = INT64_MIN / 2;  // when the log was last handed over
};

}  // namespace meridian::edge

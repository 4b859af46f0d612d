#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <memory>

#include "edge/purge/purge_index.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

class Request;

// Requests of other edges that wait, for a short time, until this edge has applied a purge that the other
// edge knows. Belongs to one worker; used on its loop, except for on_applied().
class PurgeWaitQueue final : public PurgeIndex::Watcher {
 public:
  PurgeWaitQueue(EventLoop& loop, PurgeIndex& purges);
  ~PurgeWaitQueue();
  PurgeWaitQueue(const PurgeWaitQueue&) = delete;
  PurgeWaitQueue& operator=(const PurgeWaitQueue&) = delete;

  // The request is told by on_caught_up() when `seq` is applied, or when so much time has passed; not inside.
  void wait(Request& request, std::uint64_t seq, std::int64_t max_ms);
  // Takes out a request that is over.
  void remove_request(const Request& request);

 private:
  struct Waiter {
    Request* request;
    std::uint64_t seq;
    std::int64_t until_ms;
  };
  void on_applied() override;
  void resume_due_requests();

  EventLoop& loop_;
  PurgeIndex& purges_;
  std::deque<Waiter> waiting_;  // oldest first; all wait for the same time
  std::deque<Waiter> due_;      // they are being told
  std::atomic<bool> has_waiters_{false};
  Timer timer_;
  // Expires with this object, so that posted work then does nothing.
  std::shared_ptr<PurgeWaitQueue*> self_ = std::make_shared<PurgeWaitQueue*>(this);
};

}  // namespace meridian::edge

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
class CatchUpQueue final : public PurgeIndex::Watcher {
 public:
  CatchUpQueue(EventLoop& loop, PurgeIndex& purges);
  ~CatchUpQueue();
  CatchUpQueue(const CatchUpQueue&) = delete;
  CatchUpQueue& operator=(const CatchUpQueue&) = delete;

  // The request is told by on_caught_up() when `seq` is applied, or when so much time has passed; not inside.
  void wait(Request& request, std::uint64_t seq, std::int64_t most_ms);
  // Takes out a request that is over.
  void forget(const Request& request);

 private:
  struct Waiting {
    Request* request;
    std::uint64_t seq;
    std::int64_t until_ms;
  };
  void on_applied() override;
  void look();

  EventLoop& loop_;
  PurgeIndex& purges_;
  std::deque<Waiting> waiting_;  // oldest first; all wait for the same time
  std::deque<Waiting> due_;      // they are being told
  std::atomic<bool> has_any_{false};
  Timer timer_;
  // Expires with this object, so that posted work then does nothing.
  std::shared_ptr<CatchUpQueue*> self_ = std::make_shared<CatchUpQueue*>(this);
};

}  // namespace meridian::edge

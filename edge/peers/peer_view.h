#pragma once

#include <memory>
#include <vector>

#include "edge/peers/hop_attempt.h"
#include "edge/peers/peer_table.h"
#include "lib/net/connect.h"
#include "lib/net/event_loop.h"
#include "origin/upstream/upstream.h"

namespace meridian::edge {

// The other edges as one worker uses them: its pools of connections to each, and the attempts that no fetch
// waits for any more. On the worker's loop.
class WorkerPeers {
 public:
  // Pools of edges that did not change are taken over from `previous`, which may be nullptr.
  WorkerPeers(EventLoop& loop, Resolver& resolver, std::shared_ptr<const PeerTable> table,
              const WorkerPeers* previous);
  ~WorkerPeers();
  WorkerPeers(const WorkerPeers&) = delete;
  WorkerPeers& operator=(const WorkerPeers&) = delete;

  EventLoop& loop() { return loop_; }
  const PeerTable& table() const { return *table_; }
  const std::shared_ptr<const PeerTable>& shared_table() const { return table_; }
  upstream::UpstreamGroup& group(std::uint16_t edge) { return *groups_[edge]; }
  EdgeState state_of(std::uint16_t edge) const { return table_->state_of(edge, loop_.now_ms()); }

  // Keeps an attempt until its edge responds, or the time for that has passed.
  void adopt_detached_attempt(std::unique_ptr<PeerRequestAttempt> attempt);
  // Destroys such an attempt, whose edge has shown itself or failed.
  void destroy_detached_attempt(PeerRequestAttempt& attempt);

 private:
  EventLoop& loop_;
  const std::shared_ptr<const PeerTable> table_;
  std::vector<std::shared_ptr<upstream::UpstreamGroup>> groups_;  // by edge
  std::vector<std::unique_ptr<PeerRequestAttempt>>
      detached_attempts_;  // each holds one of its edge's `connections`
};

}  // namespace meridian::edge

#include "edge/peers/worker_peer_connections.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {

WorkerPeerConnections::WorkerPeerConnections(EventLoop& loop, Resolver& resolver,
                                             std::shared_ptr<const PeerTable> table,
                                             const WorkerPeerConnections* previous)
    : loop_(loop), table_(std::move(table)) {
  for (const PeerEdge& edge : table_->edges()) {
    std::shared_ptr<upstream::UpstreamGroup> group;
    for (std::size_t i = 0; previous != nullptr && i < previous->groups_.size() && !group; ++i) {
      if (previous->table_->edges()[i].group == edge.group) group = previous->groups_[i];
    }
    if (!group) group = upstream::UpstreamGroup::create(loop_, resolver, edge.group);
    groups_.push_back(std::move(group));
  }
}

WorkerPeerConnections::~WorkerPeerConnections() = default;

void WorkerPeerConnections::adopt_detached_attempt(std::unique_ptr<PeerRequestAttempt> attempt) {
  attempt->detach_from_peer_fetch();
  detached_attempts_.push_back(std::move(attempt));
}

void WorkerPeerConnections::destroy_detached_attempt(PeerRequestAttempt& attempt) {
  const auto found = std::find_if(detached_attempts_.begin(), detached_attempts_.end(),
                                  [&](const auto& late) { return late.get() == &attempt; });
  if (found == detached_attempts_.end()) return;
  const std::unique_ptr<PeerRequestAttempt> ended = std::move(*found);
  *found = std::move(detached_attempts_.back());
  detached_attempts_.pop_back();
}

}  // namespace meridian::edge

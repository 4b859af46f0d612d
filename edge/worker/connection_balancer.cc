#include "edge/worker/connection_balancer.h"

#include <unistd.h>

#include <algorithm>

namespace meridian::edge {

void ConnectionBalancer::Unregister::operator()(ConnectionBalancer* balancer) const {
  const MutexLock lock(balancer->mutex_);
  balancer->loads_.remove(connection);
}

ConnectionBalancer::~ConnectionBalancer() {
  for (const Inbox& inbox : inboxes_) {
    for (const auto& [socket, connection] : inbox.sockets) ::close(socket.fd);
  }
}

void ConnectionBalancer::attach(std::size_t worker, EventLoop& loop, stats::ThreadCounters& counters,
                                Serve serve) {
  workers_[worker] = {&loop, &counters, std::move(serve)};
}

void ConnectionBalancer::resume(std::size_t worker) {
  const MutexLock lock(mutex_);
  inboxes_[worker].is_open = true;
}

void ConnectionBalancer::pause(std::size_t worker) {
  {
    const MutexLock lock(mutex_);
    inboxes_[worker].is_open = false;
    ++inboxes_[worker].pauses;
  }
  serve_inbox(worker);
}

bool ConnectionBalancer::dispatch(std::size_t worker, const AcceptedSocket& socket) {
  AttachedWorker& local = workers_[worker];
  const std::int64_t now_ms = local.loop->now_ms();
  if (local.budget_full_at_ms - now_ms >= kBurst * kIntervalMs) return local.serve(socket, {});
  local.budget_full_at_ms = std::max(local.budget_full_at_ms, now_ms) + kIntervalMs;

  const WorkerLoadTable::Connection connection = assign(worker, socket);
  if (connection.worker == worker) return local.serve(socket, Registration(this, Unregister{connection}));
  local.counters->add(stats::kConnectionsMoved);
  workers_[connection.worker].loop->post([this, target = connection.worker] { serve_inbox(target); });
  return true;
}

// Chooses a worker. If that is another worker, also puts the socket in its inbox.
WorkerLoadTable::Connection ConnectionBalancer::assign(std::size_t worker, const AcceptedSocket& socket) {
  const MutexLock lock(mutex_);
  const std::size_t target = loads_.choose(worker, [inboxes = inboxes_.data(), worker](std::size_t other) {
    return inboxes[other].is_open && inboxes[other].pauses == inboxes[worker].pauses;
  });
  const WorkerLoadTable::Connection connection = loads_.add(target);
  if (target != worker) inboxes_[target].sockets.emplace_back(socket, connection);
  return connection;
}

void ConnectionBalancer::serve_inbox(std::size_t worker) {
  decltype(Inbox::sockets) sockets;
  {
    const MutexLock lock(mutex_);
    sockets.swap(inboxes_[worker].sockets);
  }
  for (const auto& [socket, connection] : sockets)
    workers_[worker].serve(socket, Registration(this, Unregister{connection}));
}

void ConnectionBalancer::record_utilization(std::span<const double> utilization) {
  if (utilization.size() != workers_.size()) return;
  const MutexLock lock(mutex_);
  loads_.end_period(utilization);
}

}  // namespace meridian::edge

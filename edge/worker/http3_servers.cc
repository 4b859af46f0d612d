#include "edge/worker/http3_servers.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {

http::StreamLimits to_stream_limits(const config::EdgeConfig& config) {
  return {.streams = config.http2.streams,
          .upload_window_bytes = config.http2.upload_window_bytes,
          .resets = config.http2.resets,
          .control_frames = config.http2.control_frames,
          .unacknowledged_bytes = config.memory.quic_unacknowledged_bytes};
}

Http3Servers::Http3Servers(EventLoop& loop, Owner& owner, http::ServerConnectionOwner& host,
                           ConnectionRejectionListener& rejections, stats::ThreadCounters& counters)
    : loop_(loop),
      owner_(owner),
      host_(host),
      rejections_(rejections),
      counters_(counters),
      cleanup_(loop, [this] { remove_retired_servers(); }),
      cleanup_retry_(loop, [this] { remove_retired_servers(); }) {}

Result<void> Http3Servers::configure(const std::vector<BoundListener>& listeners, std::size_t worker,
                                     std::size_t workers, const config::EdgeConfig& config,
                                     const http::ServerLimits& limits) {
  const auto share_of = [workers](std::size_t total) { return (total + workers - 1) / workers; };
  Result<void> result;
  for (Entry& entry : entries_) entry.state = State::kRetired;
  for (const BoundListener& listener : listeners) {
    if (!listener.http3) continue;
    const Result<Entry*> entry = find_or_create(*listener.http3, worker);
    if (!entry) {
      result = Failure(entry.error());
      continue;
    }
    const std::size_t unproved = share_of(config.http3.retry_threshold);
    (*entry)->state = State::kServing;
    if (!std::exchange((*entry)->is_user, true)) (*entry)->sockets->add_user();
    (*entry)->server->configure({.tls = listener.http3->tls,
                                 .limits = limits,
                                 .stream_limits = to_stream_limits(config),
                                 .retry_threshold = unproved,
                                 .max_handshakes = unproved + share_of(listener.config.backlog),
                                 // With anycast, a client that moves reaches another edge.
                                 .allows_migration = !config.announce});
  }
  for (const Entry& entry : entries_) {
    if (entry.state == State::kRetired) owner_.drain_connections_of(*entry.server);
  }
  cleanup_.schedule();
  return result;
}

Result<Http3Servers::Entry*> Http3Servers::find_or_create(const BoundListener::Http3& listener,
                                                          std::size_t worker) {
  for (Entry& entry : entries_) {
    if (entry.sockets == listener.sockets.get()) return &entry;
  }
  auto server = http::h3::H3Server::create(
      {loop_, *this, host_, rejections_, counters_, listener.sockets, worker, listener.secret});
  if (!server) return Failure(server.error());
  return &entries_.emplace_back(Entry{listener.sockets.get(), *std::move(server)});
}

void Http3Servers::begin_drain(bool has_successor) {
  drain_began_ms_ = loop_.now_ms();
  for (Entry& entry : entries_) {
    if (has_successor) entry.server->mark_superseded();
    if (entry.state == State::kServing) entry.state = has_successor ? State::kSuperseded : State::kStopping;
  }
}

bool Http3Servers::is_idle() const {
  return std::all_of(entries_.begin(), entries_.end(),
                     [](const Entry& entry) { return entry.server->is_empty(); });
}

Http3Servers::State Http3Servers::state_of(const http::h3::H3Server& server) const {
  return std::find_if(entries_.begin(), entries_.end(),
                      [&](const Entry& entry) { return entry.server.get() == &server; })
      ->state;
}

void Http3Servers::remove_retired_servers() {
  constexpr std::int64_t kRetryMs = 250;
  for (Entry& entry : entries_) {
    if (entry.state == State::kRetired && entry.server->is_empty() && std::exchange(entry.is_user, false))
      entry.sockets->remove_user();
  }
  std::erase_if(entries_, [](const Entry& entry) { return !entry.is_user && !entry.sockets->has_users(); });
  if (std::any_of(entries_.begin(), entries_.end(), [](const Entry& entry) { return !entry.is_user; }))
    cleanup_retry_.arm(kRetryMs);
  owner_.finish_drain_if_idle();
}

bool Http3Servers::admits_connection(const http::h3::H3Server& server) {
  constexpr std::int64_t kHandoverMs = 1000;
  const State state = state_of(server);
  const bool is_handing_over = state == State::kSuperseded && loop_.now_ms() < drain_began_ms_ + kHandoverMs;
  return (state == State::kServing || is_handing_over) && owner_.admits_connection();
}

void Http3Servers::on_connection(const http::h3::H3Server& server,
                                 std::unique_ptr<http::ServerConnection> connection,
                                 const SocketAddress& client, std::uint32_t rtt_us) {
  if (state_of(server) != State::kServing) connection->drain();
  owner_.add_quic_connection(std::move(connection), server, client, rtt_us);
}

}  // namespace meridian::edge

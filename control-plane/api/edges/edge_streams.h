#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "control-plane/api/recovery/log_history.h"
#include "control-plane/api/server/api_call.h"
#include "control-plane/cluster/cluster_log.h"
#include "lib/base/bytes.h"

namespace meridian::control {

// Streams cluster log events to edges (lib/wire/event.h). An edge that reads the stream is called a follower.
//
// Each event is encoded once and shared by reference among all sockets. Recent events are retained, so that a
// reconnecting or slow follower can resume. A follower that needs older events gets a snapshot of the state
// instead. Only a few snapshots exist at a time, and followers share them. A slow follower therefore costs
// only its bounded queue and the snapshot that it is reading.
//
// Runs on the cluster log's event loop. Does not own the log.
class EdgeEventStreams final : private LogObserver {
 public:
  struct Limits {
    std::size_t kept_events = 10'000;
    std::size_t kept_bytes = 64 * 1024 * 1024;
    // Send queue limit per follower; at least http::Exchange::kHighWater.
    std::size_t queue_bytes = 1024 * 1024;
    std::int64_t heartbeat_ms = 5000;
    // Time allowed for reading a snapshot while other followers wait for a new one.
    std::int64_t snapshot_ms = 60'000;
  };
  struct Counts {
    std::uint64_t events = 0;     // number of events encoded
    std::uint64_t sent = 0;       // events sent to followers
    std::uint64_t snapshots = 0;  // snapshots sent to followers
    std::uint64_t encoded_snapshots = 0;
    std::uint64_t lagged = 0;   // followers that fell so far behind that they needed a snapshot
    std::uint64_t cut_off = 0;  // followers that did not read their snapshot in time
  };
  EdgeEventStreams(EventLoop& loop, ClusterLog& log, const Limits& limits);
  ~EdgeEventStreams();
  EdgeEventStreams(const EdgeEventStreams&) = delete;
  EdgeEventStreams& operator=(const EdgeEventStreams&) = delete;

  // The log position that a follower (an edge reading the event stream) reports.
  struct Position {
    std::uint64_t seq = 0;
    std::optional<std::uint64_t> chain;
    std::uint64_t epoch = 0;           // latest leader epoch that the follower has seen
    std::optional<std::uint64_t> era;  // generation number of the log that the follower has read

    // True if the follower requests a full snapshot, because it has missed events before this position.
    bool wants_snapshot = false;
  };
  // Returns true if this log has lost entries that an edge has already read, as after a restore from a
  // backup. The edge's `position` shows this in one of three ways:
  // - The edge is ahead of the log.
  // - The edge has read different entries.
  // - The edge has read a later era (generation) of the log.
  //
  // Such a log reuses sequence numbers. A purge invalidates only objects cached at a lower number, so new
  // purges would miss objects that edges have cached.
  bool position_reveals_lost_entries(const Position& position) const;
  // Responds to `call` with the event stream, resuming after `from`, the last log position that the edge has
  // read. The stream ends when `may_follow` returns false. It starts with a snapshot in these cases:
  // - `from` is nullopt or requests a snapshot.
  // - The events after `from` are no longer retained.
  // - `from` is not in this log's history. Only then may the snapshot be older than `from`.
  void add_follower(const std::shared_ptr<ApiCall>& call, const std::optional<Position>& from,
                    StreamAuthCheck may_follow);
  // Ends all streams, for shutdown.
  void end_all_streams();

  const LogHistory& history() const { return history_; }
  std::size_t follower_count() const { return followers_.size(); }
  const Counts& stream_counters() const { return counts_; }

 private:
  // Maximum number of superseded snapshots that followers may still be reading.
  static constexpr std::size_t kMaxOldSnapshots = 4;
  // Maximum tolerated clock skew. Each era (generation) of the log is identified by its start time. An era
  // reported by an edge is ignored if its start time is more than this far in the future.
  static constexpr std::int64_t kMaxClockErrorMs = 24 * 60 * 60 * 1000;
  struct EncodedEvent {
    std::uint64_t seq = 0;
    std::uint64_t chain = 0;
    SharedBytes bytes;
    std::uint64_t epoch = 0;
  };
  struct Follower {
    std::shared_ptr<ApiCall> call;
    StreamAuthCheck may_follow;
    std::uint64_t number = 0;  // index of the next event to send, counting all events ever added

    // Lowest log sequence number that a snapshot sent to this edge may have. An older snapshot would make the
    // edge conclude that the log has diverged.
    std::uint64_t min_seq = 0;
    bool wants_snapshot = false;
    bool was_sent_to = false;  // true if anything was sent since the last heartbeat

    // The snapshot in flight; expires once the client has read it.
    std::weak_ptr<const SharedBytes> snapshot_in_flight;
    std::int64_t snapshot_sent_ms = 0;
  };

  void on_entries_applied(const std::shared_ptr<const ClusterState>& state,
                          std::span<const LogEntry> entries) override;
  void on_state_reloaded(const std::shared_ptr<const ClusterState>& state) override;
  void restart_with_snapshot(const std::shared_ptr<const ClusterState>& state);
  void append_event(const LogEntry& entry);
  void evict_old_events();
  void end_revoked_streams(const ClusterState& state);
  void send_pending_events(Follower& follower);
  void send_pending_to_all();
  void send_encoded_event(Follower& follower, const SharedBytes& bytes);
  const EncodedEvent* get_or_encode_snapshot(std::uint64_t min_seq);
  void send_snapshot(Follower& follower, const EncodedEvent& snapshot);
  void replace_cached_snapshot(std::optional<EncodedEvent> by);
  void release_unused_snapshots();
  void disconnect_slow_followers();
  std::optional<std::uint64_t> event_index_after(std::uint64_t seq, std::optional<std::uint64_t> chain) const;
  std::optional<std::uint64_t> first_event_index_for_resume(const Position& from) const;
  SharedBytes encode_heartbeat() const;
  void send_heartbeats();

  EventLoop& loop_;
  ClusterLog& log_;
  const Limits limits_;
  LogHistory history_;
  std::deque<EncodedEvent> lines_;
  std::uint64_t first_number_ = 0;  // index of the oldest retained event, counting all events ever added
  std::size_t kept_bytes_ = 0;
  // `last_seq_` and `last_chain_` are the sequence number and running checksum of the newest event.
  //
  // `floor_seq_` and `floor_chain_` are the same values for the event just before lines_.front(). That is the
  // oldest position from which an edge can resume without a snapshot.
  std::uint64_t last_seq_ = 0;
  std::uint64_t last_chain_ = 0;
  std::uint64_t floor_seq_ = 0;
  std::uint64_t floor_chain_ = 0;
  std::optional<EncodedEvent> snapshot_;
  std::uint64_t snapshot_number_ = 0;  // index of the first event to send after `snapshot_`
  std::uint64_t snapshot_epoch_ = 0;
  std::int64_t next_encoding_ms_ = 0;
  std::vector<SharedBytes> replaced_;  // older snapshots that followers may still be reading
  std::unordered_map<ApiCall*, Follower> followers_;
  Counts counts_;
  Timer heartbeat_;
  Timer encoding_;  // retries snapshot encoding; armed while followers wait for a snapshot
};

}  // namespace meridian::control

#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "control-plane/api/api_call.h"
#include "control-plane/cluster/cluster_log.h"
#include "lib/base/bytes.h"

namespace meridian::control {

// The streams that edges follow (lib/wire/event.h). Every event is encoded once, and its bytes go to all
// sockets by reference. Recent events are kept, so that an edge that reconnects gets those that it has
// missed, and a slow one continues where it was. An edge that needs older events gets a snapshot. So a slow
// edge costs only its own queue, which is bounded, and the snapshot that it is reading; followers share the
// few snapshots that exist at a time.
//
// On the log's loop; does not own the log.
class EdgeStreams final : private LogObserver {
 public:
  struct Limits {
    std::size_t kept_events = 10'000;
    std::size_t kept_bytes = 64 * 1024 * 1024;
    std::size_t queue_bytes = 1024 * 1024;  // of one follower; at least http::Exchange::kHighWater
    std::int64_t heartbeat_ms = 5000;
    std::int64_t snapshot_ms = 60'000;  // to read a snapshot, while other followers wait for theirs
  };
  struct Counts {
    std::uint64_t events = 0;     // encoded
    std::uint64_t sent = 0;       // to followers
    std::uint64_t snapshots = 0;  // sent
    std::uint64_t encoded_snapshots = 0;
    std::uint64_t lagged = 0;   // snapshots for followers that were too slow
    std::uint64_t cut_off = 0;  // followers that did not read their snapshot in time
  };
  EdgeStreams(EventLoop& loop, ClusterLog& log, const Limits& limits);
  ~EdgeStreams();
  EdgeStreams(const EdgeStreams&) = delete;
  EdgeStreams& operator=(const EdgeStreams&) = delete;

  // The position that a follower reports.
  struct Position {
    std::uint64_t seq = 0;
    std::optional<std::uint64_t> chain;
    std::uint64_t epoch = 0;           // the latest epoch that the follower has seen
    std::optional<std::uint64_t> era;  // of the log that the follower has read
    // The follower has missed something before this position.
    bool wants_snapshot = false;
  };
  // Whether a position shows that this log has lost entries: the follower has read further than the log goes,
  // or has read other entries, as after a restore from a backup. Also true when the follower has read a
  // younger log. In both cases edges may have stored responses that count as newer than any purge that this
  // log can append.
  bool has_lost_entries(const Position& position) const;
  // Answers the call with the stream. The stream begins with a snapshot when there is no position, when the
  // follower wants one, when the next events are no longer kept, and when the position is not of this log's
  // history. Only in the last case the snapshot may be older than the position. Ends the stream when
  // `may_follow` says no.
  void add_follower(const std::shared_ptr<ApiCall>& call, const std::optional<Position>& from,
                    StreamAuthCheck may_follow);
  // Ends all streams, because the program ends.
  void end_all_streams();

  std::size_t follower_count() const { return followers_.size(); }
  const Counts& counts() const { return counts_; }

 private:
  // How many events are known to be in this log, long after their lines were dropped.
  static constexpr std::size_t kMaxPlaces = 100'000;
  // How many older snapshots followers may still be reading.
  static constexpr std::size_t kMaxReplaced = 4;
  // How far an era may begin ahead of this node's clock.
  static constexpr std::int64_t kMaxClockErrorMs = 24 * 60 * 60 * 1000;
  struct EventPosition {
    std::uint64_t seq = 0;
    std::uint64_t chain = 0;
  };
  struct EncodedEvent {
    std::uint64_t seq = 0;
    std::uint64_t chain = 0;
    SharedBytes bytes;
    std::uint64_t epoch = 0;
  };
  struct Follower {
    std::shared_ptr<ApiCall> call;
    StreamAuthCheck may_follow;
    std::uint64_t number = 0;   // of the next line; see first_number_
    std::uint64_t min_seq = 0;  // an older snapshot would look like another history
    bool wants_snapshot = false;
    bool was_sent_to = false;                             // since the last heartbeat
    std::weak_ptr<const SharedBytes> snapshot_in_flight;  // the last snapshot, until the client has read it
    std::int64_t snapshot_sent_ms = 0;
  };

  void on_entries(const std::shared_ptr<const ClusterState>& state,
                  std::span<const LogEntry> entries) override;
  void on_reset(const std::shared_ptr<const ClusterState>& state) override;
  void append_event(const LogEntry& entry);
  void evict_old_events();
  void end_revoked_streams(const ClusterState& state);
  void send_pending(Follower& follower);
  void send_pending_to_all();
  void send(Follower& follower, const SharedBytes& bytes);
  const EncodedEvent* get_or_encode_snapshot(std::uint64_t min_seq);
  void send_snapshot(Follower& follower, const EncodedEvent& snapshot);
  void replace_snapshot(std::optional<EncodedEvent> by);
  void release_unused_snapshots();
  void disconnect_slow_followers();
  std::optional<std::uint64_t> event_index_after(std::uint64_t seq, std::optional<std::uint64_t> chain) const;
  std::optional<std::uint64_t> resume_index(const Position& from) const;
  SharedBytes encode_heartbeat() const;
  void send_heartbeats();

  EventLoop& loop_;
  ClusterLog& log_;
  const Limits limits_;
  std::deque<EventPosition> positions_;
  std::deque<EncodedEvent> lines_;
  std::uint64_t first_number_ = 0;  // of lines_.front(), counted over all lines there were
  std::size_t kept_bytes_ = 0;
  // The last event, which the next one follows; and the event before the first kept line.
  std::uint64_t last_seq_ = 0;
  std::uint64_t last_chain_ = 0;
  std::uint64_t floor_seq_ = 0;
  std::uint64_t floor_chain_ = 0;
  std::optional<EncodedEvent> snapshot_;
  std::uint64_t snapshot_number_ = 0;  // of the line behind it
  std::uint64_t snapshot_epoch_ = 0;
  std::int64_t next_encoding_ms_ = 0;
  std::vector<SharedBytes> replaced_;  // older snapshots that followers may still be reading
  std::unordered_map<ApiCall*, Follower> followers_;
  Counts counts_;
  Timer heartbeat_;
  Timer encoding_;  // followers wait for a snapshot
};

}  // namespace meridian::control

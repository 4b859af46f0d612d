#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "control-plane/log/state.h"
#include "control-plane/log/store.h"
#include "lib/net/event_loop.h"

namespace meridian::control {

// A change that somebody asks for.
struct LogCommand {
  std::string kind;
  std::string payload;  // canonical JSON, as the kind's serialize() makes it
  std::string author;
  std::string from;
  // The idempotency key, which makes a retry harmless. Empty: the command gets a random one, by which it is
  // recognised when the store's answer was lost.
  std::string key = {};
  // Not 0: the command counts only in this epoch. For entries that only the leader may write.
  std::uint64_t epoch = 0;
  // Not empty: the id of the caller's token. The command is refused when the token has been revoked while the
  // command waited.
  std::string token = {};
  // The same for an edge, and for the serial of its certificate.
  std::string edge = {};
  std::string serial = {};
};

struct AppendReceipt {
  std::uint64_t seq = 0;
  bool repeated = false;  // the key had been used for this command before
};

// Is notified of each change of the log, in order, on the log's loop.
class LogObserver {
 public:
  // `entries` have led to `state` from the one before.
  virtual void on_entries(const std::shared_ptr<const ClusterState>& state,
                          std::span<const LogEntry> entries) = 0;
  // The state was taken from a base, and the entries that led to it are not known here.
  virtual void on_reset(const std::shared_ptr<const ClusterState>& state) = 0;

 protected:
  ~LogObserver() = default;
};

// Whether a client that follows something may continue: its token or certificate may have been revoked.
using StreamAuthCheck = std::function<bool(const ClusterState&)>;
// Whether an entry may have changed who may follow. Purges, of which there are many, never do.
inline bool may_revoke_access(const LogEntry& entry) { return entry.kind != "purge"; }

// The log as one node has it. Follows the entries of all nodes, folds them into the state, publishes the
// state, and appends commands, many in one append. A command whose append met a conflict, or whose answer was
// lost, is looked for in the new entries and tried again until its deadline.
//
// On one loop; does not own the store. State is a value that any thread may hold.
class ClusterLog {
 public:
  struct Limits {
    std::size_t waiting = 10'000;                  // commands
    std::size_t waiting_bytes = 64 * 1024 * 1024;  // of their payloads
    std::int64_t command_ms = 8000;                // after which a command is given up
  };
  struct Counts {
    std::uint64_t appends = 0;      // that were acknowledged
    std::uint64_t entries = 0;      // by this node, in them
    std::uint64_t conflicts = 0;    // appends that were retried because another node appended first
    std::uint64_t unavailable = 0;  // without an answer from the store
    std::uint64_t full = 0;         // commands refused because too many waited
    std::uint64_t expired = 0;      // commands given up
    std::uint64_t resets = 0;       // states taken from a base behind a gap
  };
  using AppendCallback = std::function<void(Result<AppendReceipt>)>;

  ClusterLog(EventLoop& loop, LogStore& store, std::string node, const Limits& limits);
  ~ClusterLog();
  ClusterLog(const ClusterLog&) = delete;
  ClusterLog& operator=(const ClusterLog&) = delete;

  // Begins to follow.
  void start();

  const std::string& node() const { return node_; }
  const std::shared_ptr<const ClusterState>& state() const { return state_; }
  // The head of the store, as this node last saw it.
  const LogHead& head() const { return head_; }
  // Whether the log has been read to its end once, as far as a server knew the end. Before that the state is
  // an old one, in which revoked tokens may still be valid.
  bool has_state() const { return has_state_; }
  // Whether the state covers the whole log and appends work, as far as this node knows. Otherwise why_not()
  // says why.
  bool is_current() const { return is_current_ && fatal_error_.empty(); }
  // Whether this program can no longer follow this log. Only another version, or another store, helps.
  bool has_fatal_error() const { return !fatal_error_.empty(); }
  const std::string& not_current_reason() const { return fatal_error_.empty() ? last_error_ : fatal_error_; }
  const Counts& counts() const { return counts_; }
  std::size_t queue_length() const { return queue_.size(); }
  // Calls `took` after each append with the microseconds that the store took, however it ended.
  void set_append_latency_callback(std::function<void(std::int64_t us)> took) {
    on_append_latency_ = std::move(took);
  }

  // Calls `done` once, never inside the call. kInvalid: the command does not fit the current state, or its
  // key was used for another command. kRefused: too many commands wait, or another node leads. kCancelled:
  // the caller's token has been revoked. kTooLarge: the store has no room, and nothing was changed.
  // kUnavailable: the command may be in the log or not; a retry with the same key tells.
  void append(LogCommand command, AppendCallback done);

  // Looks for new entries, and calls `done` when that has ended, also when it failed. Such looks are at least
  // kRefreshMs apart, however often they are asked for.
  static constexpr std::int64_t kRefreshMs = 100;
  void refresh(std::function<void()> done);

  void add_observer(LogObserver& observer);
  void remove_observer(LogObserver& observer);

 private:
  struct QueuedCommand {
    LogCommand command;
    std::uint64_t digest = 0;
    std::int64_t deadline_ms = 0;
    AppendCallback done;
    bool was_tried = false;  // if its key is found in the log, it is this command's own
  };
  struct Batch {
    ClusterState state;
    std::vector<LogEntry> entries;
    std::vector<QueuedCommand> commands;
  };

  void poll_store();
  void poll_for_refreshes();
  void read_more(ReadConsistency freshness);
  void on_read(ReadConsistency freshness, Result<std::vector<LogEntry>> entries);
  void load_snapshot(ReadConsistency freshness);
  void on_snapshot_loaded(ReadConsistency freshness, Result<std::optional<LogSnapshot>> base);
  void check_head(ReadConsistency freshness);
  void on_store_error(const Error& error);
  void finish_poll();
  void set_fatal_error(std::string why);

  void append_next_batch();
  bool add_to_batch(Batch& batch, QueuedCommand& waiting);
  void on_appended(std::shared_ptr<Batch> batch, AppendResult appended);
  void requeue_batch(Batch& batch);
  void complete_command(QueuedCommand& waiting, Result<AppendReceipt> receipt);
  void expire_commands();
  void publish_state(ClusterState state, std::span<const LogEntry> entries);

  EventLoop& loop_;
  LogStore& store_;
  const std::string node_;
  const Limits limits_;
  std::shared_ptr<const ClusterState> state_;
  LogHead head_;
  bool has_state_ = false;
  bool is_current_ = false;
  bool polling_ = false;            // a read is under way
  bool poll_again_ = false;         // something may have changed since it began
  bool backoff_shortened_ = false;  // the next look comes sooner, for a command
  bool appending_ = false;
  std::size_t failures_ = 0;  // failed looks in a row
  int empty_reads_ = 0;       // in a row, although the head was ahead
  std::string last_error_ = "the log has not been read yet";
  std::string fatal_error_;  // not empty: an entry that this version cannot follow
  std::deque<QueuedCommand> queue_;
  std::size_t queued_bytes_ = 0;
  std::vector<std::function<void()>> refreshes_;          // that wait for the next look
  std::vector<std::function<void()>> refreshes_running_;  // of the look that is under way
  std::int64_t refreshed_ms_ = -kRefreshMs;               // when a look for them began last
  std::vector<LogObserver*> observers_;
  Counts counts_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
  DeferredCall pump_soon_;
  std::shared_ptr<Batch> in_flight_;  // while appending_
  std::int64_t append_began_ns_ = 0;
  std::function<void(std::int64_t)> on_append_latency_;
  Timer retry_;
  Timer refresh_;
  Timer expiry_;
};

}  // namespace meridian::control

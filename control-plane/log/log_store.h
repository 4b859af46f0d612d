#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/log/log_entry.h"
#include "lib/base/result.h"

namespace meridian::control {

// The log's position: the store holds the entries from `first` to `seq`, and `epoch` is the current leader
// epoch. There are no entries if `first` is `seq` + 1.
struct LogHead {
  std::uint64_t seq = 0;
  std::uint64_t epoch = 0;
  std::uint64_t first = 1;
  bool operator==(const LogHead&) const = default;
};

// The outcome of an append to the log.
enum class AppendStatus : std::uint8_t {
  kAppended,     // all entries were written, as durably as the store allows
  kConflict,     // another node has appended first, so `head` has moved; nothing was changed
  kFenced,       // another leader has taken over, so the epoch has changed; nothing was changed
  kFull,         // the store is out of space; nothing was changed
  kUnavailable,  // the store failed or timed out; the entries may or may not have been written
};
std::string_view name_of(AppendStatus end);

struct AppendResult {
  AppendStatus status = AppendStatus::kUnavailable;
  LogHead head;     // the store's current log head; set only for kAppended, kConflict and kFenced
  std::string why;  // error message for kFull and kUnavailable
};

// A snapshot of the state after entry `seq`, which replaces the entries up to that one.
struct LogSnapshot {
  std::uint64_t seq = 0;
  std::string state;
  bool operator==(const LogSnapshot&) const = default;
};

// The leader's lease. Its epoch is greater than that of every earlier lease.
struct Lease {
  std::uint64_t epoch = 0;
  std::uint64_t id = 0;  // store-specific lease ID
  std::string node;
};

// The consistency level of a read.
enum class ReadConsistency : std::uint8_t {
  kLatest,  // includes every acknowledged append; needs a quorum
  kLocal,   // may be stale; works as long as any etcd member responds
};

// The error message for a full log store. `what` states the problem and `remedy` the fix, each without a
// final period. Neither contains paths or addresses, because every API client may see them.
struct StoreFullMessage {
  std::string_view what;
  std::string_view remedy;
};

// Storage backend for the log. Appends are conditional, so any number of nodes may share one store: if two
// nodes append after the same entry, one succeeds and the other gets a conflict. Every acknowledged append is
// durable.
//
// Runs on one event loop and never blocks it. `done` is called there once, never synchronously and never
// after the store is destroyed. Errors: kUnavailable or kTimeout if the store is unreachable or too slow;
// kTooLarge if it is full; kIo if it rejects the request or is corrupt. Never kInvalid, which is reserved for
// caller mistakes.
class LogStore {
 public:
  template <class T>
  using Done = std::function<void(Result<T>)>;

  virtual ~LogStore() = default;

  // Atomically appends the entries, provided that the log still ends at `after.seq` and the leader epoch is
  // still `after.epoch`. The entries' sequence numbers must follow `after.seq` without a gap. The limits are
  // kMaxAppend entries and kMaxAppendBytes in total.
  virtual void append(const LogHead& after, std::vector<LogEntry> entries,
                      std::function<void(AppendResult)> done) = 0;
  static constexpr std::size_t kMaxAppend = 64;
  static constexpr std::size_t kMaxAppendBytes = 512 * 1024;

  // Reads the entries that follow sequence number `after`, in order. Yields at most min(`max_entries`,
  // kMaxRead) entries, and fewer if they are large. Yields an empty list at the end of the log. Fails with
  // kNotFound if some of the entries were compacted.
  virtual void read_entries_after(std::uint64_t after, std::size_t max_entries, ReadConsistency freshness,
                                  Done<std::vector<LogEntry>> done) = 0;
  static constexpr std::size_t kMaxRead = 256;

  virtual void read_log_head(ReadConsistency freshness, Done<LogHead> done) = 0;

  // Calls `changed` whenever the log may have grown or the epoch may have changed, until the next
  // set_change_callback(). Spurious calls are possible, and there is always a call after the connection to
  // the store was interrupted.
  virtual void set_change_callback(std::function<void()> changed) = 0;

  // Replaces all entries up to `base.seq` with the snapshot `base`, and keeps later entries. Does nothing if
  // the stored snapshot is newer.
  virtual void compact(LogSnapshot base, Done<void> done) = 0;
  // Loads the snapshot. `done` receives nullopt if the log has never been compacted.
  virtual void load_snapshot(ReadConsistency freshness, Done<std::optional<LogSnapshot>> done) = 0;

  // Prepares an empty store to receive a copy of another log. Stores the snapshot `base`, if any; the caller
  // then appends the entries that follow it. `epoch` must be at least the highest leader epoch in those
  // entries. Fails with kRefused if the store is not empty.
  virtual void initialize_for_import(std::optional<LogSnapshot> base, std::uint64_t epoch,
                                     Done<LogHead> done) = 0;

  // Acquires the leader lease for `node` and increments the epoch. Fails with kRefused if another node holds
  // the lease.
  virtual void acquire_lease(std::string node, Done<Lease> done) = 0;
  // Extends the lease to lease_ttl_ms() from now. Fails with kRefused if the lease was lost.
  virtual void renew_lease(const Lease& lease, Done<void> done) = 0;
  virtual void release_lease(const Lease& lease, Done<void> done) = 0;
  // Returns how long a lease lasts without renewal.
  virtual std::int64_t lease_ttl_ms() const = 0;

  // Returns a message for the operator explaining why the store is full, or an empty string if it is not
  // known to be full.
  virtual std::string out_of_space_reason() const { return {}; }
  virtual StoreFullMessage store_full_message() const {
    return {"The disk of the control plane's log is full", "Make room on that disk"};
  }

  // Returns a one-line description of the store's type and location.
  virtual std::string description() const = 0;
};

}  // namespace meridian::control

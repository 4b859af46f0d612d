#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/log/entry.h"
#include "lib/base/result.h"

namespace meridian::control {

// The extent of the log in its store: the entries from `first` to `seq`; none when first is seq + 1.
struct LogHead {
  std::uint64_t seq = 0;
  std::uint64_t epoch = 0;
  std::uint64_t first = 1;
  bool operator==(const LogHead&) const = default;
};

// The result of an append.
enum class AppendStatus : std::uint8_t {
  kAppended,     // every entry is in the log, as durable as the store
  kConflict,     // another node has appended first, so `head` has moved; nothing was changed
  kFenced,       // another leader has taken over, so the epoch has changed; nothing was changed
  kFull,         // the store has no room; nothing was changed
  kUnavailable,  // the store failed or did not answer in time: the entries may be in the log or not
};
std::string_view name_of(AppendStatus end);

struct AppendResult {
  AppendStatus status = AppendStatus::kUnavailable;
  LogHead head;     // after the append; for kConflict and kFenced as found; otherwise empty
  std::string why;  // for kFull and kUnavailable: a sentence
};

// The state after entry `seq`, in place of the entries that led to it.
struct LogSnapshot {
  std::uint64_t seq = 0;
  std::string state;
  bool operator==(const LogSnapshot&) const = default;
};

// The lease of the leader. The epoch is larger than that of every earlier lease.
struct Lease {
  std::uint64_t epoch = 0;
  std::uint64_t id = 0;  // the store's own
  std::string node;
};

// How fresh the result of a read must be.
enum class ReadConsistency : std::uint8_t {
  kLatest,  // includes every acknowledged append; needs a quorum
  kLocal,   // may be behind; works while any server answers
};

// The message about a full store: two sentences without their ends. They name no place, because every sender
// of commands reads them.
struct StoreFullMessage {
  std::string_view what;
  std::string_view remedy;
};

// Stores the log. Appends are conditional, so that any number of nodes may share one store: when two nodes
// append after the same entry, one succeeds, and the other is told. Every acknowledged append is durable.
//
// On one event loop: `done` is called there once, never inside the call, and never after the store is
// destroyed. Nothing blocks the loop. Errors: kUnavailable or kTimeout when the store cannot be reached or
// does not answer in time; kTooLarge when it has no room; kIo when the store refuses or is damaged. Never
// kInvalid, which is for mistakes of a caller.
class LogStore {
 public:
  template <class T>
  using Done = std::function<void(Result<T>)>;

  virtual ~LogStore() = default;

  // Appends all entries or none after `after`, while the epoch is `after.epoch`. Their seqs follow after.seq
  // without a gap. At most kMostAppend entries of together kMostAppendBytes.
  virtual void append(const LogHead& after, std::vector<LogEntry> entries,
                      std::function<void(AppendResult)> done) = 0;
  static constexpr std::size_t kMaxAppend = 64;
  static constexpr std::size_t kMaxAppendBytes = 512 * 1024;

  // Reads the entries after `after` in order: at most `most`, never more than kMostRead, and fewer when
  // entries are large. An empty list: there are none. kNotFound: some of them have been compacted.
  virtual void read(std::uint64_t after, std::size_t most, ReadConsistency freshness,
                    Done<std::vector<LogEntry>> done) = 0;
  static constexpr std::size_t kMaxRead = 256;

  virtual void head(ReadConsistency freshness, Done<LogHead> done) = 0;

  // Calls `changed` whenever the log may have grown or the epoch may have changed, until the next watch().
  // May call without a change, and always does after the connection to the store was interrupted.
  virtual void watch(std::function<void()> changed) = 0;

  // Replaces all entries up to the seq of `base` by the base, and keeps the others. A base that is older than
  // the stored one changes nothing.
  virtual void compact(LogSnapshot base, Done<void> done) = 0;
  // `done` gets nullopt if the log has not been compacted.
  virtual void load_snapshot(ReadConsistency freshness, Done<std::optional<LogSnapshot>> done) = 0;

  // Makes an empty log continue another one: after `base`, or from the start when there is none, with an
  // epoch at least as large as that of every entry that will follow. kRefused: the log is not empty.
  virtual void restore(std::optional<LogSnapshot> base, std::uint64_t epoch, Done<LogHead> done) = 0;

  // Takes the lease for `node`, which also increases the epoch. kRefused: another node holds the lease.
  virtual void acquire_lease(std::string node, Done<Lease> done) = 0;
  // Extends the lease to lease_ms() from now. kRefused: the lease is lost.
  virtual void renew_lease(const Lease& lease, Done<void> done) = 0;
  virtual void release_lease(const Lease& lease, Done<void> done) = 0;
  // How long a lease lives without keep().
  virtual std::int64_t lease_ttl_ms() const = 0;

  // Why the store has no room for entries, as a sentence for its operator; empty: it has room, as far as it
  // knows.
  virtual std::string full_reason() const { return {}; }
  virtual StoreFullMessage store_full_message() const {
    return {"The disk of the control plane's log is full", "Make room on that disk"};
  }

  // One line for people: which store, where.
  virtual std::string description() const = 0;
};

}  // namespace meridian::control

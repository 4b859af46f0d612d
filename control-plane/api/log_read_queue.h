#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "control-plane/api/work_queue.h"
#include "control-plane/log/store.h"

namespace meridian::control {

// Reads the store for clients of the log, one read at a time, so that an append waits for one of them at
// most. On the store's loop; destroying the queue drops all reads without an answer.
class LogReadQueue {
 public:
  using Done = LogStore::Done<std::vector<LogEntry>>;
  LogReadQueue(LogStore& store, std::size_t max_waiting) : store_(store), queue_(max_waiting) {}

  // Like Store::read(). When `is_wanted` says no as the turn of the read comes, `done` is not called.
  // kRefused, at once: too many reads wait.
  void read(std::uint64_t after, ReadConsistency freshness, std::function<bool()> is_wanted, Done done);
  LogStore& store() { return store_; }
  std::uint64_t refused() const { return queue_.rejected_count(); }

 private:
  LogStore& store_;
  WorkQueue queue_;
};

}  // namespace meridian::control

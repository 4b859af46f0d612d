#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "control-plane/api/work_queue.h"
#include "control-plane/log/state.h"
#include "control-plane/log/store.h"
#include "lib/net/blocking_thread.h"

namespace meridian::control {

// Computes the state at an earlier entry of the log, from the store's base. That may take reading the whole
// window of the log, so one state is computed at a time, and a computation that nobody waits for ends. On the
// store's loop; destroying it ends all without an answer.
class PastStateReader {
 public:
  using Done = std::function<void(Result<ClusterState>)>;
  // `thread` reads bases, for which a large one takes a second; nullptr: on the loop.
  PastStateReader(LogStore& store, BlockingThread* thread, std::size_t max_waiting);
  ~PastStateReader();

  // Computes the state after entry `at`. When `is_wanted` says no in between, `done` is not called.
  // kNotFound: the entry has been compacted, or does not exist yet. kInvalid: this version does not know one
  // of the entries. kRefused: too many requests wait.
  void read(std::uint64_t at, std::function<bool()> is_wanted, Done done);
  std::uint64_t refused() const { return queue_.rejected_count(); }

 private:
  class Replay;

  LogStore& store_;
  BlockingThread* const thread_;
  std::shared_ptr<Replay> replay_;  // the one that is under way
  WorkQueue queue_;
};

}  // namespace meridian::control

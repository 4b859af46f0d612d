#pragma once

#include <functional>
#include <memory>
#include <thread>

#include "edge/tiers/ssd/ssd_tier.h"
#include "lib/net/event_loop.h"

namespace meridian {

// Opens the tier on a separate thread, because reading back a large index takes seconds, and reports the
// result on its loop. On the loop's thread, and destroyed before the loop. Destroying it cancels: no result
// is reported, and the destructor waits for the thread, which stops soon.
class SsdOpenOperation {
 public:
  using Done = std::function<void(Result<std::unique_ptr<SsdTier>>)>;
  // Calls `done` once, never inside the constructor; the call may destroy this object.
  SsdOpenOperation(EventLoop& loop, SsdOptions options, Done done);
  ~SsdOpenOperation();
  SsdOpenOperation(const SsdOpenOperation&) = delete;
  SsdOpenOperation& operator=(const SsdOpenOperation&) = delete;

  // Whether the file is open and its content is being read.
  bool is_recovering() const { return progress_.is_recovering.load(std::memory_order_relaxed); }

 private:
  struct SharedResult;
  SsdOpenProgress progress_;
  std::shared_ptr<SharedResult> result_;
  std::thread thread_;
};

}  // namespace meridian

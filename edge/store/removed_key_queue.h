#pragma once

#include <atomic>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/mutex.h"

namespace meridian::edge {

// Queue of keys that this process removes or replaces while another process uses the SSD tier and must be
// notified. Purges are excluded, because each process receives them directly. Thread-safe.
class RemovedKeyQueue {
 public:
  // Starts queuing keys. `wake` is called when the queue becomes non-empty, on the thread that added the key,
  // so it must only post a task.
  void start_recording(std::function<void()> wake) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    wake_ = std::move(wake);
    is_on_.store(true, std::memory_order_release);
  }
  void stop_recording() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    is_on_.store(false, std::memory_order_release);
    wake_ = nullptr;
    keys_.clear();
    has_overflowed_ = false;
  }
  // Queues a removed key. Costs one atomic load while no other process is listening.
  void add(std::string_view key) EXCLUDES(mutex_) {
    if (!is_on_.load(std::memory_order_acquire)) return;
    MutexLock lock(mutex_);
    if (!wake_) return;
    if (keys_.size() == kMaxQueuedKeys) {
      has_overflowed_ = true;
    } else {
      keys_.emplace_back(key);
    }
    if (keys_.size() == 1) wake_();
  }
  // Returns and clears the queued keys. Returns nullopt if the queue overflowed.
  std::optional<std::vector<std::string>> take_queued_keys() EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (has_overflowed_) return std::nullopt;
    return std::exchange(keys_, {});
  }

  static constexpr std::size_t kMaxQueuedKeys = 1 << 20;

 private:
  std::atomic<bool> is_on_{false};
  // Guards the queue. Held while a key is added or the queue is drained.
  Mutex mutex_;
  std::function<void()> wake_ GUARDED_BY(mutex_);
  std::vector<std::string> keys_ GUARDED_BY(mutex_);
  bool has_overflowed_ GUARDED_BY(mutex_) = false;
};

}  // namespace meridian::edge

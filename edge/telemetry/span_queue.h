#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "lib/base/mutex.h"

namespace meridian::edge {

// Bounded queue of JSON-encoded trace spans from the workers to the collector. Spans that do not fit are
// dropped and counted. Thread-safe.
class SpanQueue {
 public:
  explicit SpanQueue(std::uint64_t max_bytes) : max_bytes_(max_bytes) {}

  // Sets the callback that runs, on the adding thread, when the queue becomes non-empty. Call before adding
  // spans.
  void set_non_empty_callback(std::function<void()> call) { filled_ = std::move(call); }
  void add(std::string span) EXCLUDES(mutex_);

  // A batch of comma-separated JSON spans. They count against the queue's capacity until complete_batch() is
  // called.
  struct Batch {
    std::string json;
    std::uint64_t spans = 0;
    std::uint64_t bytes = 0;
  };
  // Dequeues the oldest spans, up to `max_bytes` in total, but at least one span if the queue is not empty.
  Batch take_batch(std::uint64_t max_bytes) EXCLUDES(mutex_);
  // Releases a batch's capacity, and counts `lost` of its spans as lost and the rest as sent.
  void complete_batch(const Batch& batch, std::uint64_t lost) EXCLUDES(mutex_);

  std::uint64_t sent_spans() const { return sent_.load(std::memory_order_relaxed); }
  std::uint64_t lost_spans() const { return lost_.load(std::memory_order_relaxed); }
  // Returns the size of the spans that are queued or being sent.
  std::uint64_t pending_bytes() const EXCLUDES(mutex_);

 private:
  // Memory overhead per span, in addition to its text.
  static constexpr std::uint64_t kOverhead = 64;

  const std::uint64_t max_bytes_;
  std::function<void()> filled_;
  // Guards the queued spans. Held while a span is added or a batch is dequeued.
  mutable Mutex mutex_;
  std::deque<std::string> spans_ GUARDED_BY(mutex_);
  std::uint64_t pending_bytes_ GUARDED_BY(mutex_) = 0;
  std::atomic<std::uint64_t> sent_{0};
  std::atomic<std::uint64_t> lost_{0};
};

}  // namespace meridian::edge

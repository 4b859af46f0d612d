#pragma once

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <string>

#include "lib/base/mutex.h"

namespace meridian::edge {

// Spans on their way from the workers to the collector, each as JSON. Bounded: spans without room are lost,
// and counted. Thread-safe.
class SpanQueue {
 public:
  explicit SpanQueue(std::uint64_t max_bytes) : max_bytes_(max_bytes) {}

  // Before the first span: called, on the thread that adds one, when there is something to send again.
  void set_non_empty_callback(std::function<void()> call) { filled_ = std::move(call); }
  void add(std::string span) EXCLUDES(mutex_);

  // Several spans, separated by commas. They count as held until they are settled.
  struct Batch {
    std::string json;
    std::uint64_t spans = 0;
    std::uint64_t bytes = 0;
  };
  // The oldest spans, of `most_bytes` together, but one at least if there is one.
  Batch take_batch(std::uint64_t max_bytes) EXCLUDES(mutex_);
  // The batch is over; so many of its spans were lost.
  void complete_batch(const Batch& batch, std::uint64_t lost) EXCLUDES(mutex_);

  std::uint64_t sent_spans() const { return sent_.load(std::memory_order_relaxed); }
  std::uint64_t lost_spans() const { return lost_.load(std::memory_order_relaxed); }
  // The size of the spans that wait or are being sent.
  std::uint64_t held_bytes() const EXCLUDES(mutex_);

 private:
  // The bytes that a span takes besides its text.
  static constexpr std::uint64_t kOverhead = 64;

  const std::uint64_t max_bytes_;
  std::function<void()> filled_;
  // Guards the spans that wait. Held while one is added or a batch is taken out.
  mutable Mutex mutex_;
  std::deque<std::string> spans_ GUARDED_BY(mutex_);
  std::uint64_t held_bytes_ GUARDED_BY(mutex_) = 0;
  std::atomic<std::uint64_t> sent_{0};
  std::atomic<std::uint64_t> lost_{0};
};

}  // namespace meridian::edge

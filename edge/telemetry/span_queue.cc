#include "edge/telemetry/span_queue.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {

void SpanQueue::add(std::string span) {
  bool was_empty = false;
  {
    MutexLock lock(mutex_);
    const std::uint64_t bytes = span.size() + kOverhead;
    if (pending_bytes_ + bytes > max_bytes_) {
      lost_.fetch_add(1, std::memory_order_relaxed);
      return;
    }
    was_empty = spans_.empty();
    pending_bytes_ += bytes;
    spans_.push_back(std::move(span));
  }
  if (was_empty && filled_) filled_();
}

SpanQueue::Batch SpanQueue::take_batch(std::uint64_t max_bytes) {
  Batch batch;
  std::deque<std::string> taken;
  {
    MutexLock lock(mutex_);
    while (!spans_.empty() &&
           (batch.spans == 0 || batch.bytes + spans_.front().size() + kOverhead <= max_bytes)) {
      batch.bytes += spans_.front().size() + kOverhead;
      ++batch.spans;
      taken.push_back(std::move(spans_.front()));
      spans_.pop_front();
    }
  }
  batch.json.reserve(batch.bytes);
  for (const std::string& span : taken) batch.json.append(batch.json.empty() ? "" : ",").append(span);
  return batch;
}

void SpanQueue::complete_batch(const Batch& batch, std::uint64_t lost) {
  {
    MutexLock lock(mutex_);
    pending_bytes_ -= batch.bytes;
  }
  lost = std::min(lost, batch.spans);
  lost_.fetch_add(lost, std::memory_order_relaxed);
  sent_.fetch_add(batch.spans - lost, std::memory_order_relaxed);
}

std::uint64_t SpanQueue::pending_bytes() const {
  MutexLock lock(mutex_);
  return pending_bytes_;
}

}  // namespace meridian::edge

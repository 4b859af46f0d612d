#pragma once

#include <atomic>
#include <cstddef>

namespace meridian::edge {

// Counts the streaming encoders and decoders that all workers use, for `compression.streams`. Thread-safe.
struct StreamCoderBudget {
  class Count {
   public:
    // Adds one. Returns false instead if `most` are in use.
    bool try_acquire(std::size_t most) {
      std::size_t seen = in_use();
      while (seen < most) {
        if (in_use_.compare_exchange_weak(seen, seen + 1, std::memory_order_relaxed)) return true;
      }
      return false;
    }
    void release() { in_use_.fetch_sub(1, std::memory_order_relaxed); }
    std::size_t in_use() const { return in_use_.load(std::memory_order_relaxed); }

   private:
    std::atomic<std::size_t> in_use_{0};
  };

  Count encoders;
  Count decoders;
};

}  // namespace meridian::edge

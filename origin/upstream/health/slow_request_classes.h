#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <string_view>

#include "lib/base/hash.h"

namespace meridian::upstream {

// Remembers a few classes of requests whose long waits are normal, as those of long polls are. Thread-safe
// and lock-free.
class SlowRequestClasses {
 public:
  void add(std::string_view name, std::int64_t until_ms) {
    const std::uint64_t hash = hash_bytes(name);
    Slot& slot = slots_[hash % slots_.size()];
    slot.hash = hash;
    slot.until_ms = until_ms;
  }
  bool contains(std::string_view name, std::int64_t now_ms) const {
    const std::uint64_t hash = hash_bytes(name);
    const Slot& slot = slots_[hash % slots_.size()];
    return slot.hash == hash && now_ms < slot.until_ms;
  }

 private:
  struct Slot {
    std::atomic<std::uint64_t> hash{0};
    std::atomic<std::int64_t> until_ms{0};
  };
  std::array<Slot, 8> slots_;
};

}  // namespace meridian::upstream

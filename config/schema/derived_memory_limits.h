#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>

namespace meridian::config {

// The memory limits that have no key. The initial values hold for ample memory, and apply_memory_budget()
// lowers them.
struct DerivedMemoryLimits {
  std::uint64_t available_bytes = UINT64_MAX;
  std::uint64_t esi_template_bytes = 128U << 20U;  // the parsed ESI pages of all workers
  // The ESI pages that the stalled clients of one worker may hold, even if `cache.fills` is smaller.
  std::uint64_t stalled_page_bytes = 64U << 20U;
  std::uint64_t quic_unacknowledged_bytes = 16U << 20U;  // for each connection
  std::uint64_t tcp_unsent_bytes = 0;                    // for each socket; 0 leaves it to the kernel
  std::set<std::string, std::less<>> explicit_keys;      // see record_explicit_memory_keys()
};

}  // namespace meridian::config

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "config/edge_config.h"

namespace meridian::config {

// The memory that a process can have: the machine's, or less where a control group limits it. UINT64_MAX: not
// known. `process`: its number, or "self".
std::uint64_t available_memory(std::string_view process = "self");

// Reduces a `cache.ram` that exceeds the memory, and returns a message for the operator; empty: it fits.
std::string clamp_cache_to_memory(CacheConfig& cache, std::uint64_t memory_bytes);

}  // namespace meridian::config

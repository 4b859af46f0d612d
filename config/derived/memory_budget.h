#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/schema/edge_config.h"
#include "lib/base/memory_probe.h"

// Pure functions that divide an edge's memory. docs/operate/capacity.md has the resulting sizes.
namespace meridian::config {

class Diagnostics;

struct MachineCapacity {
  std::uint64_t limit_bytes = UINT64_MAX;      // see MemorySample
  std::uint64_t available_bytes = UINT64_MAX;  // the part of the limit that is left for the edge
  unsigned processors = 1;
};

// Returns the memory that a starting edge can use. In an upgrade, it also gets `predecessor_bytes`.
std::uint64_t available_memory_bytes(const MemorySample& sample, const OverloadConfig& overload,
                                     std::uint64_t predecessor_bytes = 0);

// Records the keys that the file sets, so that apply_memory_budget() keeps their values.
void record_explicit_memory_keys(EdgeConfig& config, const Diagnostics& file);

struct MemoryBudgetReport {
  std::string summary;
  std::vector<std::string> warnings;
};
// Lowers every default size to its share of the available memory. Of the sizes that the operator has set, it
// lowers only a `cache.ram` that exceeds the limit.
MemoryBudgetReport apply_memory_budget(EdgeConfig& config, const MachineCapacity& machine);

}  // namespace meridian::config

#include "lib/base/processors.h"

#include <sched.h>

#include <algorithm>
#include <array>
#include <climits>
#include <cstdint>
#include <fstream>
#include <thread>

#include "lib/base/cgroup.h"

namespace meridian {

std::optional<unsigned> cgroup_processor_quota(std::string_view process, const std::string& root) {
  std::int64_t lowest = INT_MAX;
  for (const CgroupFolder& folder : cgroup_folders("cpu", process, root)) {
    // A group without a quota has "max" (v2), which is read as 0, or -1 (v1).
    std::int64_t quota_us = 0;
    std::int64_t period_us = 0;
    if (folder.is_v2) {
      std::ifstream(folder.path + "/cpu.max") >> quota_us >> period_us;
    } else {
      std::ifstream(folder.path + "/cpu.cfs_quota_us") >> quota_us;
      std::ifstream(folder.path + "/cpu.cfs_period_us") >> period_us;
    }
    if (quota_us > 0 && period_us > 0) lowest = std::min(lowest, (quota_us - 1) / period_us + 1);
  }
  if (lowest == INT_MAX) return std::nullopt;
  return static_cast<unsigned>(lowest);
}

unsigned read_available_processors(pid_t pid) {
  // One cpu_set_t holds 1,024 processors, and Linux supports 8,192.
  std::array<cpu_set_t, 8> set{};
  const unsigned in_set = ::sched_getaffinity(pid, sizeof set, set.data()) == 0
                              ? static_cast<unsigned>(CPU_COUNT_S(sizeof set, set.data()))
                              : std::thread::hardware_concurrency();
  const std::optional<unsigned> quota = cgroup_processor_quota(pid == 0 ? "self" : std::to_string(pid));
  return std::max(1U, std::min(in_set, quota.value_or(in_set)));
}

unsigned available_processors() {
  static const unsigned count = read_available_processors();
  return count;
}

}  // namespace meridian

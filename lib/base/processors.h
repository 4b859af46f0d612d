#pragma once

#include <sys/types.h>

#include <optional>
#include <string>
#include <string_view>

namespace meridian {

// Returns the lowest CPU quota of a process's cgroups and their ancestors, rounded up to whole processors, or
// nullopt if there is none. The parameters are those of cgroup_folders().
std::optional<unsigned> cgroup_processor_quota(std::string_view process, const std::string& root = "");

// Returns how many processors a process can keep busy: the size of its CPU set or its cgroup quota, whichever
// is lower, and at least 1. A `pid` of 0 means the caller.
unsigned read_available_processors(pid_t pid = 0);

// Returns read_available_processors() as of the first call. Threads and their budgets are sized once, so they
// must agree even if the quota changes later.
unsigned available_processors();

}  // namespace meridian

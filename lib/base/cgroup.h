#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace meridian {

struct CgroupFolder {
  std::string path;
  bool is_v2 = false;
};

// Returns the folders whose limits for `controller` apply to a process: those of its cgroups and of their
// ancestors. Some may not exist. `process` is a PID or "self". `root` is a prefix for /proc and /sys.
std::vector<CgroupFolder> cgroup_folders(std::string_view controller, std::string_view process,
                                         const std::string& root = "");

}  // namespace meridian

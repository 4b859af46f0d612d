#include "lib/base/cgroup.h"

#include <algorithm>
#include <fstream>

namespace meridian {

// Each line of /proc/PID/cgroup is "id:controllers:path", with empty controllers for cgroup v2; see
// cgroups(7). A container without a cgroup namespace sees the host's path there, but has its own group
// mounted at the top, which is the last ancestor.
std::vector<CgroupFolder> cgroup_folders(std::string_view controller, std::string_view process,
                                         const std::string& root) {
  const std::string name(controller);
  const std::string listed_name = "," + name + ",";
  const std::string v2_mount = root + "/sys/fs/cgroup";
  const std::string v1_mount = v2_mount + "/" + name;
  std::vector<CgroupFolder> folders;
  std::ifstream file(root + "/proc/" + std::string(process) + "/cgroup");
  for (std::string line; std::getline(file, line);) {
    const std::size_t first = line.find(':');
    const std::size_t second = line.find(':', first + 1);
    if (first == std::string::npos || second == std::string::npos) continue;
    const std::string controllers = std::string(",").append(line, first + 1, second - first - 1).append(",");
    const bool is_v2 = controllers == ",,";
    if (!is_v2 && controllers.find(listed_name) == std::string::npos) continue;
    std::string group = line.substr(second + 1);
    while (true) {
      while (group.ends_with('/')) group.pop_back();
      folders.push_back({(is_v2 ? v2_mount : v1_mount) + group, is_v2});
      if (group.empty()) break;
      group.resize(std::min(group.rfind('/'), group.size() - 1));
    }
  }
  return folders;
}

}  // namespace meridian

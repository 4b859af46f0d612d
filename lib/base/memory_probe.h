#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace meridian {

struct MemorySample {
  // The machine's RAM or the lowest cgroup limit. UINT64_MAX stands for an unknown value, here and below.
  std::uint64_t limit_bytes = UINT64_MAX;
  // The bytes that can be allocated before any limit is reached. Page cache counts as free.
  std::uint64_t free_bytes = UINT64_MAX;
  std::uint64_t process_bytes = 0;  // the anonymous memory and the PageFiles of the process
};

// Reads the kernel's memory figures for one process. The constructor finds the cgroups that have a limit, and
// the PageFiles. It keeps the files open, because no descriptor may be free later. Thread-safe.
class MemoryProbe {
 public:
  // `process` is a PID or "self". `root` is a prefix for /proc and /sys.
  explicit MemoryProbe(std::string_view process = "self", const std::string& root = "");
  ~MemoryProbe();
  MemoryProbe(const MemoryProbe&) = delete;
  MemoryProbe& operator=(const MemoryProbe&) = delete;

  MemorySample sample() const;

 private:
  // A descriptor is -1 if the cgroup's version has no such file.
  struct CgroupFiles {
    bool is_v2;
    int max, high, usage, stat, kernel, tcp;
  };
  int open_file(const std::string& path);
  void close_files_from(std::size_t first);

  std::vector<int> fds_;
  const int meminfo_, status_;
  std::vector<CgroupFiles> cgroups_;
  std::vector<std::string> page_files_;
};

}  // namespace meridian

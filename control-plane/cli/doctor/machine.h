#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

// The kernel's data on this machine, and on the Meridian programs that run on it (proc(5)).
namespace meridian::doctor {

// The limits of a process. UINT64_MAX: none.
struct ProcessLimits {
  std::uint64_t open_files = UINT64_MAX;    // the most that it may raise its limit to
  std::uint64_t locked_bytes = UINT64_MAX;  // none if it has the capability CAP_IPC_LOCK
  std::uint64_t memory_bytes = UINT64_MAX;  // of the machine, or less by its control group
};
// `process`: its number, or "self".
ProcessLimits read_process_limits(std::string_view process);

// Whether both paths lead to the same file.
bool is_same_file(const std::string& a, const std::string& b);

struct RunningProgram {
  std::string process = {};  // the process id
  std::string name = {};     // "meridian-edge"
  std::string file = {};     // the configuration file; "": there is none, or see `why_no_file`
  std::string why_no_file = {};
  // Only root can read these for another user's process.
  std::optional<std::uint64_t> mappings = {};  // areas of memory that are mapped
  std::optional<bool> is_replaced = {};        // the program's file on disk is another one by now
};
// All of them, by number.
std::vector<RunningProgram> running_programs();

struct KernelInfo {
  std::uint64_t max_map_count = UINT64_MAX;  // of one process
  std::string release = {};                  // "6.1.0-13-amd64"
  // Whether the memory that a process shares with io_uring counts as locked by it: until 5.11. Before 5.6 the
  // edge has no use for io_uring.
  bool io_uring_locks_memory = false;
};
KernelInfo read_kernel_info();
// See Kernel::locks_rings.
bool io_uring_needs_memlock(std::string_view release);

}  // namespace meridian::doctor

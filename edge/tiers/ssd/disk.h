#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "lib/base/result.h"

namespace meridian::ssd {

// The result of one read. Fewer bytes than requested, without an error: the file ends there.
struct ReadResult {
  std::size_t bytes = 0;
  int error = 0;  // errno
};

// A file that is read and written at offsets. Blocking; any thread. With direct I/O, offsets, sizes and
// memory are multiples of a page.
class DiskFile {
 public:
  virtual ~DiskFile() = default;
  virtual ReadResult read(std::uint64_t offset, char* to, std::size_t bytes) const = 0;
  // Writes all bytes, or returns an errno; then any part of them may have been written.
  [[nodiscard]] virtual int write(std::uint64_t offset, const char* from, std::size_t bytes) = 0;
  // When this returns 0, everything that was written before survives a crash of the machine.
  [[nodiscard]] virtual int sync() = 0;
  virtual bool writable() const = 0;
  // Release and reacquire the lock that How::alone has taken; the file stays open. lock() returns false while
  // another process has it.
  virtual void unlock() {}
  [[nodiscard]] virtual bool lock() { return true; }
  // The file descriptor for io_uring; -1: there is none, use read().
  virtual int descriptor() const { return -1; }
};

// Opens files. Tests replace this interface to lose, tear, reorder and fail writes.
class Disk {
 public:
  struct OpenOptions {
    std::uint64_t allocate_bytes =
        0;  // space to reserve at once, so that a full disk is noticed at once; 0: the file grows with writes
    bool direct = false;     // bypasses the page cache if the file system supports that
    bool truncate = false;   // drops the previous content
    bool exclusive = false;  // fails while another process has the file open with this option
    // The file has no name, and ends with the process. Disk space is allocated as the file is written.
    bool temporary = false;
  };
  virtual ~Disk() = default;
  // Creates the file if it does not exist. On a read-only file system the returned file is not writable.
  [[nodiscard]] virtual Result<std::unique_ptr<DiskFile>> open(const std::string& path, OpenOptions how) = 0;
  // The new name is durable when this returns 0.
  [[nodiscard]] virtual int rename(const std::string& from, const std::string& to) = 0;
};

// The disk of this machine.
Disk& system_disk();

}  // namespace meridian::ssd

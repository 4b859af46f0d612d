#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "lib/base/result.h"

namespace meridian::ssd {

// The result of one read. A short read without an error means end of file.
struct ReadResult {
  std::size_t bytes = 0;
  int error = 0;  // errno value; 0 on success
};

// Interface for blocking reads and writes at file offsets. Thread-safe. With direct I/O, offsets, sizes and
// buffers must be page-aligned.
class DiskFile {
 public:
  virtual ~DiskFile() = default;
  virtual ReadResult read(std::uint64_t offset, char* to, std::size_t bytes) const = 0;
  // Writes all bytes and returns 0, or returns an errno value. After an error, any part of the bytes may have
  // been written.
  [[nodiscard]] virtual int write(std::uint64_t offset, const char* from, std::size_t bytes) = 0;
  // Flushes earlier writes to stable storage, like fdatasync(). Returns 0 or an errno value.
  [[nodiscard]] virtual int sync() = 0;
  virtual bool is_writable() const = 0;
  // unlock() releases the exclusive file lock (OpenOptions::exclusive) without closing the file. lock()
  // reacquires it, and returns false while another process holds it.
  virtual void unlock() {}
  [[nodiscard]] virtual bool lock() { return true; }
  // Returns the file descriptor for io_uring, or -1 if read() must be used instead.
  virtual int descriptor() const { return -1; }
};

// Opens files. Tests replace this interface to lose, tear, reorder and fail writes.
class Disk {
 public:
  struct OpenOptions {
    std::uint64_t allocate_bytes =
        0;  // bytes to preallocate, so that a full disk is detected early; with 0 the file grows on write
    bool direct = false;  // bypasses the page cache if the file system supports that
    bool truncate = false;
    bool exclusive = false;  // takes an exclusive lock; fails if another process holds it

    // Unlink the file after opening, so that it disappears with the process. Disk space is not preallocated.
    bool temporary = false;
  };
  virtual ~Disk() = default;
  // Creates the file if it does not exist. On a read-only file system the returned file is not writable.
  [[nodiscard]] virtual Result<std::unique_ptr<DiskFile>> open(const std::string& path, OpenOptions how) = 0;
  // Renames a file durably. Returns 0 or an errno value.
  [[nodiscard]] virtual int rename(const std::string& from, const std::string& to) = 0;
};

// Returns the Disk implementation that uses the real file system.
Disk& system_disk();

}  // namespace meridian::ssd

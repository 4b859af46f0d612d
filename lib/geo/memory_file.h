#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace meridian::geo {

// An in-memory file (memfd) private to this process. libmaxminddb maps its input, and the process would crash
// if another program truncated a mapped disk file.
class MemoryFile {
 public:
  [[nodiscard]] static Result<MemoryFile> create();
  // Copies a file into memory. Fails if it is larger than `max_bytes` or changes during the copy.
  [[nodiscard]] static Result<MemoryFile> copy_from_file(const std::string& path, std::uint64_t max_bytes);
  ~MemoryFile();
  MemoryFile(MemoryFile&& other) noexcept;
  MemoryFile& operator=(MemoryFile&& other) noexcept;

  [[nodiscard]] Result<void> append(std::string_view bytes);
  // Maps the content, which stays valid for the lifetime of this object. Do not append afterwards.
  [[nodiscard]] Result<std::string_view> map_read_only();
  // Returns a /proc/self/fd path, for APIs that need a file name.
  std::string path() const;

 private:
  explicit MemoryFile(int fd) : fd_(fd) {}
  int fd_;
  std::string_view mapped_;
};

}  // namespace meridian::geo

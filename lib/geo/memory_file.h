#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace meridian::geo {

// A file that lies in memory and belongs to this process alone. libmaxminddb maps what it reads, and a mapped
// file on disk that another program cuts ends the process.
class MemoryFile {
 public:
  [[nodiscard]] static Result<MemoryFile> create();
  // Fails if the file has more bytes than that, or changes meanwhile.
  [[nodiscard]] static Result<MemoryFile> copy_of(const std::string& path, std::uint64_t max_bytes);
  ~MemoryFile();
  MemoryFile(MemoryFile&& other) noexcept;
  MemoryFile& operator=(MemoryFile&& other) noexcept;

  [[nodiscard]] Result<void> append(std::string_view bytes);
  // Returns the content, which stays valid as long as the file. Nothing may be appended afterwards.
  [[nodiscard]] Result<std::string_view> map();
  // For functions that take a path.
  std::string path() const;

 private:
  explicit MemoryFile(int fd) : fd_(fd) {}
  int fd_;
  std::string_view mapped_;
};

}  // namespace meridian::geo

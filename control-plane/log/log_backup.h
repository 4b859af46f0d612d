#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "lib/base/result.h"

namespace meridian::control {

// A backup of the whole log in a single file, which is deleted when the last reference is released.
// Thread-safe.
class LogBackupFile {
 public:
  virtual ~LogBackupFile() = default;
  virtual std::uint64_t bytes() const = 0;
  // Reads at most `max_bytes` bytes starting at offset `offset`. Blocks.
  [[nodiscard]] virtual Result<std::string> read(std::uint64_t offset, std::size_t max_bytes) const = 0;
};

// Creates backups of a log that is in use. Runs on the store's event loop.
class LogBackupSource {
 public:
  using Copied = std::function<void(Result<std::shared_ptr<const LogBackupFile>>)>;
  // Copies the log without blocking appends. Calls `done` once, never synchronously, with kRefused if another
  // copy is in progress.
  virtual void create_backup(Copied done) = 0;

 protected:
  ~LogBackupSource() = default;
};

}  // namespace meridian::control

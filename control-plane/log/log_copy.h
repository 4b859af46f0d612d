#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "lib/base/result.h"

namespace meridian::control {

// A copy of a whole log as one file, which goes with its last owner. For any thread.
class LogCopy {
 public:
  virtual ~LogCopy() = default;
  virtual std::uint64_t bytes() const = 0;
  // Returns at most `most` bytes from `at` on. Blocks.
  [[nodiscard]] virtual Result<std::string> read(std::uint64_t offset, std::size_t max_bytes) const = 0;
};

// Makes copies of a log that is in use. On the store's loop.
class LogCopier {
 public:
  using Copied = std::function<void(Result<std::shared_ptr<const LogCopy>>)>;
  // Copies the log while appends go on. `done` is called once, never inside the call. kRefused: another copy
  // is being made.
  virtual void copy(Copied done) = 0;

 protected:
  ~LogCopier() = default;
};

}  // namespace meridian::control

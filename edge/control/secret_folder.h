#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "lib/base/result.h"
#include "lib/recovery/messages.h"

namespace meridian::edge {

// The values of secrets by name. Copies share the values.
using SecretValues = std::map<std::string, std::shared_ptr<const std::string>>;

// The edge's copy of the fleet's secrets: one file with mode 600 for each, in a folder with mode 700. The
// configuration is built from these files (config/fleet/secret_references.h). All functions block.
class SecretFolder {
 public:
  explicit SecretFolder(std::string path) : path_(std::move(path)) {}

  // Skips files that cannot be read.
  SecretValues read_all() const;
  bool contains(std::string_view name) const;
  // Replaces the file atomically, unless it already has this value.
  [[nodiscard]] Result<void> write(std::string_view name, std::string_view value) const;
  [[nodiscard]] Result<void> remove(std::string_view name) const;

  // The mark identifies the log entry that last changed the secrets. It is stored beside the folder.
  std::optional<recovery::HistoryMark> read_mark() const;
  [[nodiscard]] Result<void> write_mark(const recovery::HistoryMark& mark) const;

 private:
  const std::string path_;
};

}  // namespace meridian::edge

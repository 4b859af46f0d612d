#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "edge/access/key_source.h"
#include "lib/base/result.h"

namespace meridian::edge {

// The key sets that were fetched last, each in a file of one folder, for a start while their issuer is down.
// Times are since the Unix epoch. Blocks.
class StoredKeySets {
 public:
  static constexpr std::size_t kMaxBytes = 1024 * 1024;

  // Without a folder nothing is stored. A set counts for `keep_ms` from its fetch.
  StoredKeySets(std::string folder, std::int64_t keep_ms) : folder_(std::move(folder)), keep_ms_(keep_ms) {}

  struct StoredKeySet {
    std::string text;
    std::int64_t left_ms = 0;  // for which it still counts
  };
  // Returns nullopt if there is no such set, or it is damaged or too old.
  std::optional<StoredKeySet> read(const KeySource::Location& place, std::int64_t now_ms) const;
  // Also removes the sets that are too old.
  [[nodiscard]] Result<void> write(const KeySource::Location& place, std::string_view text,
                                   std::int64_t now_ms) const;

 private:
  std::string file_path_for(const KeySource::Location& place) const;
  std::optional<StoredKeySet> read_file(const std::string& file, std::int64_t now_ms) const;

  std::string folder_;
  std::int64_t keep_ms_;
};

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "edge/access/auth_key_source.h"
#include "lib/base/result.h"

namespace meridian::edge {

// Persists the last fetched key sets, one file each, so that the edge can start while their issuer is down.
// Times are Unix times. Calls block on disk I/O.
class StoredKeySets {
 public:
  static constexpr std::size_t kMaxBytes = 1024 * 1024;

  // An empty `folder` disables storage. A key set is valid for `keep_ms` after its fetch.
  StoredKeySets(std::string folder, std::int64_t keep_ms) : folder_(std::move(folder)), keep_ms_(keep_ms) {}

  struct StoredKeySet {
    std::string text;
    std::int64_t left_ms = 0;  // time until the stored key set expires
  };
  // Reads the stored key set for `place`. Returns nullopt if it is missing, corrupt or expired.
  std::optional<StoredKeySet> read(const AuthKeySource::Location& place, std::int64_t now_ms) const;
  // Stores a key set, and removes expired sets.
  [[nodiscard]] Result<void> write(const AuthKeySource::Location& place, std::string_view text,
                                   std::int64_t now_ms) const;

 private:
  std::string file_path_for(const AuthKeySource::Location& place) const;
  std::optional<StoredKeySet> read_file(const std::string& file, std::int64_t now_ms) const;

  std::string folder_;
  std::int64_t keep_ms_;
};

}  // namespace meridian::edge

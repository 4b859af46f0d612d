#include "edge/access/stored_key_sets.h"

#include <algorithm>
#include <filesystem>

#include "lib/base/digest.h"
#include "lib/base/private_file.h"
#include "lib/signing/encodings.h"

namespace meridian::edge {
namespace {

constexpr std::string_view kKeySetEnding = ".key-set";
// Maximum clock skew of a stored timestamp. A set dated further in the future would stay valid too long.
constexpr std::int64_t kMaxClockStepMs = 60'000;

}  // namespace

// Returns the file for a key set. Its name hashes the URL and the CA file, so that keys fetched under another
// CA are not reused.
std::string StoredKeySets::file_path_for(const AuthKeySource::Location& place) const {
  const char* const kind = place.kind == AuthKeySource::Kind::kIssuer ? "\nissuer" : "";
  return folder_ + "/" + sha256_hex(place.name + "\n" + place.ca_file + kind).append(kKeySetEnding);
}

// Reads a stored key set. Line 1 of the file is the fetch time in Unix seconds.
std::optional<StoredKeySets::StoredKeySet> StoredKeySets::read_file(const std::string& file,
                                                                    std::int64_t now_ms) const {
  const std::string text = read_private_file(file, 2 * kMaxBytes).value_or(std::nullopt).value_or("");
  const std::size_t line_end = text.find('\n');
  const std::optional<std::int64_t> fetched_s = signing::parse_unix_seconds(text.substr(0, line_end));
  if (line_end == std::string::npos || !fetched_s || *fetched_s > (now_ms + kMaxClockStepMs) / 1000)
    return std::nullopt;
  const std::int64_t left_ms = std::min(*fetched_s * 1000 + keep_ms_ - now_ms, keep_ms_);
  if (left_ms <= 0) return std::nullopt;
  return StoredKeySet{text.substr(line_end + 1), left_ms};
}

std::optional<StoredKeySets::StoredKeySet> StoredKeySets::read(const AuthKeySource::Location& place,
                                                               std::int64_t now_ms) const {
  return folder_.empty() ? std::nullopt : read_file(file_path_for(place), now_ms);
}

Result<void> StoredKeySets::write(const AuthKeySource::Location& place, std::string_view text,
                                  std::int64_t now_ms) const {
  if (folder_.empty()) return {};
  std::error_code error;
  std::filesystem::create_directories(folder_, error);
  for (std::filesystem::directory_iterator each(folder_, error), end; !error && each != end;
       each.increment(error)) {
    const std::string file = each->path().string();
    std::error_code ignored;
    if (file.ends_with(kKeySetEnding) && !read_file(file, now_ms)) std::filesystem::remove(file, ignored);
  }
  return write_private_file(file_path_for(place), std::to_string(now_ms / 1000).append("\n").append(text));
}

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/wire/json.h"

namespace meridian::wire {

// Reads the members of one object by name and reports mistakes: a member that is missing, of the wrong kind,
// out of bounds, or unknown. The first mistake is kept; after it every member reads as absent. Lives for one
// reading, as does the object.
class JsonObjectReader {
 public:
  // `path` is the name of the object in errors: "targets[3]"; "" is the whole text.
  JsonObjectReader(const Json& object, std::string path);

  bool has(std::string_view name) const { return object_.find(name) != nullptr; }
  // Required members. Return "" or 0 after a mistake.
  std::string text(std::string_view name, std::size_t min_bytes, std::size_t max_bytes);
  std::uint64_t number(std::string_view name, std::uint64_t limit = UINT64_MAX);
  // Milliseconds since the Unix epoch.
  std::int64_t time_ms(std::string_view name);
  bool boolean(std::string_view name);
  const Json* object(std::string_view name) { return require_member(name, Json::Kind::kObject); }
  const Json* array(std::string_view name, std::size_t limit);
  // Optional members.
  std::string text_or(std::string_view name, std::string fallback, std::size_t max_bytes);
  std::uint64_t number_or(std::string_view name, std::uint64_t fallback, std::uint64_t limit = UINT64_MAX);
  bool boolean_or(std::string_view name, bool fallback);

  // Accepts a member that other code reads.
  void skip(std::string_view name) { known_.push_back(name); }

  // Reports a mistake that the caller has found.
  void report_invalid(std::string_view name, std::string_view sentence);
  bool ok() const { return !problem_; }
  // Returns the first mistake. A member that was not read counts as one.
  [[nodiscard]] Result<void> finish();
  // Accepts unknown members, which a later version may add.
  void allow_unknown() { allows_unknown_ = true; }

 private:
  const Json* require_member(std::string_view name, Json::Kind kind);
  std::string member_path(std::string_view name) const;

  const Json& object_;
  std::string path_;
  std::vector<std::string_view> known_;
  std::optional<std::string> problem_;
  bool allows_unknown_ = false;
};

}  // namespace meridian::wire

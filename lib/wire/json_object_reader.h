#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/wire/json.h"

namespace meridian::wire {

// Reads and validates the members of one JSON object by name. Detects missing, mistyped, out-of-range and
// unknown members. Keeps the first error, after which all members read as absent. The object must outlive
// this reader.
class JsonObjectReader {
 public:
  // `path` names the object in error messages, such as "targets[3]"; "" means the top-level value.
  JsonObjectReader(const Json& object, std::string path);

  bool has_member(std::string_view name) const { return object_.find(name) != nullptr; }
  // read_string() and read_number() read a required member. They return "" or 0 after an error.
  std::string read_string(std::string_view name, std::size_t min_bytes, std::size_t max_bytes);
  std::uint64_t read_number(std::string_view name, std::uint64_t limit = UINT64_MAX);
  // Reads a required timestamp in milliseconds since the Unix epoch.
  std::int64_t read_time_ms(std::string_view name);
  bool read_bool(std::string_view name);
  const Json* read_object(std::string_view name) { return require_member(name, Json::Kind::kObject); }
  const Json* read_array(std::string_view name, std::size_t limit);
  // read_string_or(), read_number_or() and read_bool_or() read an optional member. They return `fallback` if
  // the member is absent.
  std::string read_string_or(std::string_view name, std::string fallback, std::size_t max_bytes);
  std::uint64_t read_number_or(std::string_view name, std::uint64_t fallback,
                               std::uint64_t limit = UINT64_MAX);
  bool read_bool_or(std::string_view name, bool fallback);

  // Marks a member as known without reading it, because other code reads it.
  void mark_member_known(std::string_view name) { known_.push_back(name); }

  // Records a validation error that the caller found in member `name`.
  void report_invalid(std::string_view name, std::string_view sentence);
  bool ok() const { return !problem_; }
  // Returns the first error. A member that was never read is an error, unless allow_unknown() was called.
  [[nodiscard]] Result<void> finish_validation();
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

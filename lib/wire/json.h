#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"

namespace meridian::wire {

// Limits for parsing JSON. A text that exceeds them is rejected.
struct JsonLimits {
  std::size_t bytes = 1024 * 1024;
  std::size_t depth = 16;        // maximum nesting depth of arrays and objects
  std::size_t values = 100'000;  // maximum total number of values
};

// One JSON value (RFC 8259). Parsing is strict and rejects ambiguous texts: invalid UTF-8, lone surrogates,
// duplicate member names and trailing data. Numbers are kept as text, so nothing is rounded. A plain value
// type, usable on any thread.
class Json {
 public:
  enum class Kind : std::uint8_t { kNull, kBool, kNumber, kString, kArray, kObject };
  // Maximum number of members per object, which keeps the duplicate name check cheap.
  static constexpr std::size_t kMaxMembers = 256;

  // Parses `text`. Error messages include the zero-based byte offset.
  [[nodiscard]] static Result<Json> parse(std::string_view text, const JsonLimits& limits);
  [[nodiscard]] static Result<Json> parse(std::string_view text) { return parse(text, JsonLimits()); }

  Kind kind() const { return kind_; }
  bool is_kind(Kind kind) const { return kind_ == kind; }
  bool as_bool() const { return flag_; }
  // Returns the content of a string, or the digits of a number as written.
  const std::string& text() const { return text_; }
  // Returns the value if it is an unsigned integer of at most `max_value`, without fraction or exponent;
  // otherwise nullopt.
  std::optional<std::uint64_t> number(std::uint64_t max_value = UINT64_MAX) const;
  // Returns the elements of an array, or the member values of an object.
  const std::vector<Json>& items() const { return items_; }
  // Returns the member names of an object, in the same order as items().
  const std::vector<std::string>& member_names() const { return member_names_; }
  // Returns the member `name`, or nullptr if it is absent or this is not an object.
  const Json* find(std::string_view name) const;

  // Appends the value as JSON without white space. Parsing that text gives the same value.
  void write(std::string& to) const;
  std::string to_text() const;

 private:
  friend class JsonReader;
  Kind kind_ = Kind::kNull;
  bool flag_ = false;
  std::string text_;
  std::vector<Json> items_;
  std::vector<std::string> member_names_;
};

// Returns the name of a JSON type for error messages, such as "a string".
std::string_view name_of(Json::Kind kind);

// Appends a string with its quotes; invalid UTF-8 becomes U+FFFD.
void append_json_string(std::string_view text, std::string& to);

// Returns true if `text` is valid UTF-8: no overlong encodings, no surrogates (RFC 3629).
bool is_utf8(std::string_view text);

// A streaming JSON writer that appends to a string and inserts commas and colons. The caller must balance
// begin and end calls, and call key() before each value in an object.
class JsonWriter {
 public:
  explicit JsonWriter(std::string& to) : to_(to) {}
  JsonWriter& begin_object() { return open_container('{'); }
  JsonWriter& end_object() { return close_container('}'); }
  JsonWriter& begin_array() { return open_container('['); }
  JsonWriter& end_array() { return close_container(']'); }
  JsonWriter& key(std::string_view name);
  JsonWriter& string(std::string_view text);
  JsonWriter& number(std::uint64_t number);
  JsonWriter& integer(std::int64_t number);
  JsonWriter& boolean(bool value) { return raw_json(value ? "true" : "false"); }
  JsonWriter& null() { return raw_json("null"); }
  // Appends an already serialized JSON value.
  JsonWriter& raw_json(std::string_view json);

 private:
  JsonWriter& open_container(char c);
  JsonWriter& close_container(char c);
  void write_separator();

  std::string& to_;
  bool needs_comma_ = false;
};

// Returns a JSON object with the members that `write_members(value, writer)` writes.
template <class Value>
std::string to_json_object(const Value& value) {
  std::string text;
  JsonWriter writer(text);
  writer.begin_object();
  write_members(value, writer);
  writer.end_object();
  return text;
}

}  // namespace meridian::wire

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace meridian::wire {

// Returns true if `text` is an HTTP token (RFC 9110 section 5.6.2).
bool is_token(std::string_view text);

// Iterates over semicolon-separated "name=value" parameters (RFC 9110 section 5.6.6), whose values are tokens
// or quoted strings. Strict: stops at malformed input and sets is_malformed(). Views point into the input,
// except for quoted values.
class ParameterReader {
 public:
  explicit ParameterReader(std::string_view text) : rest_(text) {}
  // Advances to the next parameter. Returns false at the end, or if the input is malformed.
  bool next();
  bool is_malformed() const { return is_malformed_; }
  std::string_view name() const { return name_; }
  // Returns the current value, which is valid until the next call to next().
  std::string_view value() const { return value_; }

 private:
  bool fail() {
    is_malformed_ = true;
    return false;
  }
  bool parse_quoted_value();

  std::string_view rest_;
  std::string_view name_;
  std::string_view value_;
  std::string unescaped_;
  bool is_first_ = true;
  bool is_malformed_ = false;
};

// Appends a "name=value" parameter, quoting the value if necessary. Returns false and appends nothing if the
// value contains control characters.
bool append_parameter(std::string_view name, std::string_view value, std::string& to);

// Parses an unsigned decimal without leading zeros. Returns nullopt if it is malformed or greater than
// `max_value`.
std::optional<std::uint64_t> parse_number(std::string_view text, std::uint64_t max_value = UINT64_MAX);

}  // namespace meridian::wire

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace meridian::dns {

inline constexpr std::size_t kMaxNameBytes = 255;  // in a message

// A domain name as messages have it, in small letters and without compression.
class Name {
 public:
  Name() : wire_(1, '\0') {}  // the root
  // "www.example.test", with or without a dot at the end; letters, digits, "-" and "_".
  [[nodiscard]] static Result<Name> parse(std::string_view text);
  // A name in a zone file (RFC 1035 section 5.1): "@" is `origin`, and a name without a final dot is relative
  // to it.
  [[nodiscard]] static Result<Name> parse(std::string_view text, const Name& origin);
  // The same for the owner of a record, whose first label may be "*" (RFC 4592).
  [[nodiscard]] static Result<Name> parse_owner(std::string_view text, const Name& origin);

  std::string_view wire() const { return wire_; }
  std::string text() const;  // without a dot at the end; "." for the root
  bool is_root() const { return wire_.size() == 1; }
  bool is_wildcard() const { return wire_.starts_with("\1*"); }
  // Whether the name is `zone` or lies below it.
  bool is_within(const Name& zone) const;
  Name parent() const;  // not of the root
  bool operator==(const Name&) const = default;

 private:
  std::string wire_;
};

// Whether a name in small letters is `zone` or lies below it. Both are whole names as messages have them.
bool is_within(std::string_view name, std::string_view zone);

// Removes the first label of a name in wire format, which must not be the root.
inline std::string_view parent_of(std::string_view name) {
  return name.substr(static_cast<std::size_t>(name[0]) + 1);
}

// Where a name ends that begins at `at`, npos if it is malformed. Compression is not followed: a pointer ends
// the name.
std::size_t end_of_name(std::string_view message, std::size_t at);

// Copies a name that must not be compressed to `to`, in small letters, and returns its size; 0 if it is
// malformed. `to` has room for kMostNameBytes.
std::size_t copy_name(std::string_view message, std::size_t at, char* to);

}  // namespace meridian::dns

#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace meridian::dns {

inline constexpr std::size_t kMaxNameBytes = 255;  // maximum length of a domain name in wire format

// A domain name in lowercase, uncompressed wire format.
class DomainName {
 public:
  DomainName() : wire_(1, '\0') {}  // constructs the root name
  // Parses a name such as "www.example.test", with an optional trailing dot. Allows letters, digits, "-" and
  // "_".
  [[nodiscard]] static Result<DomainName> parse(std::string_view text);
  // Parses a zone file name (RFC 1035 section 5.1): "@" is `origin`, and a name without a trailing dot is
  // relative to it.
  [[nodiscard]] static Result<DomainName> parse(std::string_view text, const DomainName& origin);
  // Parses a record's owner name in zone file syntax. The first label may be "*" (RFC 4592).
  [[nodiscard]] static Result<DomainName> parse_owner_name(std::string_view text, const DomainName& origin);

  std::string_view wire_format() const { return wire_; }
  std::string to_string() const;  // dotted form without a trailing dot; "." for the root
  bool is_root() const { return wire_.size() == 1; }
  bool is_wildcard() const { return wire_.starts_with("\1*"); }
  // Returns true if the name is `zone` or a subdomain of it.
  bool is_within(const DomainName& zone) const;
  DomainName parent() const;  // the name without its first label; must not be called on the root
  bool operator==(const DomainName&) const = default;

 private:
  std::string wire_;
};

// Returns true if `name` is `zone` or a subdomain of it. Both must be in lowercase, uncompressed wire format.
bool is_within(std::string_view name, std::string_view zone);

// Removes the first label of a name in wire format, which must not be the root.
inline std::string_view parent_domain(std::string_view name) {
  return name.substr(static_cast<std::size_t>(name[0]) + 1);
}

// Returns the end offset of the name that starts at `at`, or npos if it is malformed. A compression pointer
// ends the name and is not followed.
std::size_t find_name_end(std::string_view message, std::size_t at);

// Copies an uncompressed name to `to` in lowercase and returns its size, or 0 if it is malformed. `to` must
// hold kMaxNameBytes.
std::size_t copy_lowercase_name(std::string_view message, std::size_t at, char* to);

}  // namespace meridian::dns

#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"
#include "lib/wire/json_fields.h"

namespace meridian::control {

// The rights of a token's holder. Each role includes the ones before it.
enum class Role : std::uint8_t {
  kViewer,    // may read everything
  kPurger,    // may also purge, perhaps only some sites
  kOperator,  // may also change edges and the configuration
  kAdmin,     // may also make and revoke tokens
};
std::string_view name_of(Role role);

// A token as the log stores it. Only its holder knows the text.
struct ApiToken {
  std::string id;    // 16 hex digits: the public part of the text
  std::string name;  // names the holder in the log
  Role role = Role::kViewer;
  std::vector<std::string> sites;  // for a purger: the sites that it may see and purge; empty: all
  std::string digest;              // SHA-256 of the whole text, in hex
  std::uint64_t seq = 0;           // of the entry that made it
  bool operator==(const ApiToken&) const = default;

  bool is_site_scoped() const { return !sites.empty(); }
  bool allows_site(std::string_view site) const;
  // Whether the token covers a purge of these sites (wire::sites_of). An empty list stands for every site.
  bool allows_all_sites(const std::vector<std::string>& purged_sites) const;
};

inline constexpr std::size_t kMaxTokens = 10'000;
inline constexpr std::size_t kMaxTokenBytes = 8 * 1024 * 1024;  // of all tokens as JSON
inline constexpr std::size_t kMaxTokenSites = 64;

// A new token: the text for its holder, and the record for the log. The text is "mer_", the id and 48 random
// hex digits (192 bits), so that a plain digest protects it.
struct NewToken {
  std::string text;
  ApiToken token;
};
NewToken make_token(std::string name, Role role, std::vector<std::string> sites);

// The id in the text of a token; "" when the text is not that of a token.
std::string_view token_id(std::string_view text);
// Whether the text belongs to the token. Takes the same time however much of the text is right.
bool verify_token_text(const ApiToken& token, std::string_view text);

// Writes the public members of a token to an open object: id, name, role, sites.
void write_members(const ApiToken& token, wire::JsonWriter& to);
// Reads the member `sites`. Mistakes go to `fields`.
std::vector<std::string> parse_sites(wire::JsonObjectReader& fields);

// The payload of an entry of kind "token". The seq of the token is that of the entry.
std::string serialize(const ApiToken& token);
[[nodiscard]] Result<ApiToken> parse_token(const wire::Json& json);
[[nodiscard]] Result<Role> parse_role(std::string_view text);
// Whether a text can be the name of a token: printable, not empty, and not too long.
bool is_valid_token_name(std::string_view name);

}  // namespace meridian::control

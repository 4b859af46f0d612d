#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::control {

// The permissions of an API token. Each role includes those of the roles before it.
enum class TokenRole : std::uint8_t {
  kViewer,    // may read everything
  kPurger,    // may also purge
  kOperator,  // may also change edges and the configuration
  kAdmin,     // may also create and revoke tokens
};
std::string_view name_of(TokenRole role);

// An API token as stored in the log. Only its holder has the secret text.
struct ApiToken {
  std::string id;    // 16 hex digits; the public part of the token text
  std::string name;  // identifies the holder as the author of log entries
  TokenRole role = TokenRole::kViewer;
  std::vector<std::string> sites;  // the sites to which the role is limited; empty means all
  std::string digest;              // hex SHA-256 of the whole token text
  std::uint64_t seq = 0;           // sequence number of the log entry that created the token
  std::int64_t expires_ms = 0;     // Unix time; 0 if the token does not expire
  bool operator==(const ApiToken&) const = default;

  bool has_expired(std::int64_t wall_ms) const { return expires_ms != 0 && wall_ms >= expires_ms; }
  bool is_permanent_admin() const { return role == TokenRole::kAdmin && expires_ms == 0; }
  bool is_site_scoped() const { return !sites.empty(); }
  bool allows_site(std::string_view site) const;
  // Returns true if the token may purge all these sites (wire::purge_target_sites). An empty list means every
  // site.
  bool allows_all_sites(const std::vector<std::string>& purged_sites) const;
};

inline constexpr std::size_t kMaxTokens = 10'000;
// Limit on the total JSON size of all API tokens.
inline constexpr std::size_t kMaxTokenBytes = 8 * 1024 * 1024;
inline constexpr std::size_t kMaxTokenSites = 64;

// A newly created token: the secret text for its holder, and the record for the log. The text is "mer_", the
// ID and 48 random hex digits (192 bits), so an unsalted hash is enough to protect it.
struct ApiTokenWithSecret {
  std::string text;
  ApiToken token;
};
ApiTokenWithSecret make_api_token(std::string name, TokenRole role, std::vector<std::string> sites);

// Extracts the ID from a token's text. Returns "" if the text is not a well-formed token.
std::string_view extract_token_id(std::string_view text);
// Returns true if `text` is this token's secret text. Compares in constant time.
bool verify_token_secret(const ApiToken& token, std::string_view text);

// Writes a token's public fields (id, name, role, sites, expires_ms) into an open JSON object.
void write_public_json_fields(const ApiToken& token, wire::JsonWriter& to);
// Reads the JSON member "sites". Errors are recorded in `fields`.
std::vector<std::string> parse_token_sites(wire::JsonObjectReader& fields);

// Returns the payload of a "token" log entry. The token's `seq` is omitted, because it is that of the entry.
std::string serialize(const ApiToken& token);
[[nodiscard]] Result<ApiToken> parse_api_token(const wire::Json& json);
[[nodiscard]] Result<TokenRole> parse_role(std::string_view text);
// Returns true if `name` is a valid token name: printable, not empty and not too long.
bool is_valid_token_name(std::string_view name);

}  // namespace meridian::control

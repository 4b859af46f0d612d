#include "control-plane/log/tokens.h"

#include <algorithm>
#include <array>

#include "control-plane/log/log_entry.h"
#include "lib/base/aead.h"
#include "lib/base/digest.h"
#include "lib/wire/json_object_reader.h"
#include "lib/wire/purge.h"

namespace meridian::control {
namespace {

constexpr std::array<std::string_view, 4> kRoles = {"viewer", "purger", "operator", "admin"};
constexpr std::string_view kBegin = "mer_";
constexpr std::size_t kIdDigits = 16;
constexpr std::size_t kSecretDigits = 48;

}  // namespace

std::string_view name_of(TokenRole role) { return kRoles[static_cast<std::size_t>(role)]; }

bool ApiToken::allows_site(std::string_view site) const {
  return !is_site_scoped() || std::find(sites.begin(), sites.end(), site) != sites.end();
}

bool ApiToken::allows_all_sites(const std::vector<std::string>& purged_sites) const {
  if (purged_sites.empty()) return !is_site_scoped();
  return std::all_of(purged_sites.begin(), purged_sites.end(),
                     [this](const std::string& site) { return allows_site(site); });
}

Result<TokenRole> parse_role(std::string_view text) {
  const auto* const found = std::find(kRoles.begin(), kRoles.end(), text);
  if (found == kRoles.end())
    return fail(ErrorCode::kInvalid, ErrorSource::kClient, "must be viewer, purger, operator or admin");
  return static_cast<TokenRole>(found - kRoles.begin());
}

bool is_valid_token_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxNameBytes && wire::is_utf8(name) &&
         std::none_of(name.begin(), name.end(), [](char c) {
           const auto byte = static_cast<unsigned char>(c);
           return byte < 0x20 || byte == 0x7F;
         });
}

ApiTokenWithSecret make_api_token(std::string name, TokenRole role, std::vector<std::string> sites) {
  ApiTokenWithSecret made;
  made.token.id = random_hex(kIdDigits / 2);
  made.token.name = std::move(name);
  made.token.role = role;
  made.token.sites = std::move(sites);
  made.text = std::string(kBegin) + made.token.id + random_hex(kSecretDigits / 2);
  made.token.digest = sha256_hex(made.text);
  return made;
}

std::string_view extract_token_id(std::string_view text) {
  const bool looks_right = text.size() == kBegin.size() + kIdDigits + kSecretDigits &&
                           text.starts_with(kBegin) && is_hex(text.substr(kBegin.size()));
  return looks_right ? text.substr(kBegin.size(), kIdDigits) : std::string_view();
}

bool verify_token_secret(const ApiToken& token, std::string_view text) {
  return equals_in_constant_time(sha256_hex(text), token.digest);
}

void write_public_json_fields(const ApiToken& token, wire::JsonWriter& to) {
  to.key("id").string(token.id).key("name").string(token.name).key("role").string(name_of(token.role));
  to.key("sites").begin_array();
  for (const std::string& site : token.sites) to.string(site);
  to.end_array();
  if (token.expires_ms != 0) to.key("expires_ms").integer(token.expires_ms);
}

std::vector<std::string> parse_token_sites(wire::JsonObjectReader& fields) {
  std::vector<std::string> found;
  const wire::Json* const sites = fields.read_array("sites", kMaxTokenSites);
  for (std::size_t i = 0; sites != nullptr && i < sites->items().size(); ++i) {
    const wire::Json& site = sites->items()[i];
    const bool fits = site.is_kind(wire::Json::Kind::kString) && !site.text().empty() &&
                      site.text().size() <= wire::kMaxSiteBytes;
    if (!fits) fields.report_invalid("sites", "must be names of sites");
    found.push_back(site.text());
  }
  return found;
}

std::string serialize(const ApiToken& token) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object();
  write_public_json_fields(token, writer);
  writer.key("digest").string(token.digest).end_object();
  return text;
}

Result<ApiToken> parse_api_token(const wire::Json& json) {
  wire::JsonObjectReader fields(json, "token");
  ApiToken token;
  token.id = fields.read_string("id", kIdDigits, kIdDigits);
  token.name = fields.read_string("name", 1, kMaxNameBytes);
  token.digest = fields.read_string("digest", 64, 64);
  const Result<TokenRole> role = parse_role(fields.read_string("role", 1, 16));
  if (role) {
    token.role = *role;
  } else {
    fields.report_invalid("role", role.error().context);
  }
  if (!is_hex(token.id) || !is_hex(token.digest))
    fields.report_invalid("id", "and digest must be hex digits");
  if (!is_valid_token_name(token.name)) fields.report_invalid("name", "must be printable");
  token.sites = parse_token_sites(fields);
  if (fields.has_member("expires_ms")) token.expires_ms = fields.read_time_ms("expires_ms");
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return token;
}

}  // namespace meridian::control

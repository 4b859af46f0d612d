#include "lib/signing/jwt.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>
#include <utility>

#include "lib/http/chars.h"
#include "lib/http/message.h"
#include "lib/http/pattern.h"
#include "lib/signing/encodings.h"

namespace meridian::signing {
namespace {

using JsonKind = wire::Json::Kind;

struct Algorithm {
  std::string_view name;
  SignatureKey::Kind kind;
  int bits;  // required key size; 0 means any
  SignatureScheme scheme;
};
// Supported JWT algorithms. The first entry that matches a key is that key's default.
constexpr std::array<Algorithm, 14> kAlgorithms = {{
    {"RS256", SignatureKey::Kind::kRsa, 0, {DigestAlgorithm::kSha256}},
    {"RS384", SignatureKey::Kind::kRsa, 0, {DigestAlgorithm::kSha384}},
    {"RS512", SignatureKey::Kind::kRsa, 0, {DigestAlgorithm::kSha512}},
    {"PS256", SignatureKey::Kind::kRsa, 0, {DigestAlgorithm::kSha256, true}},
    {"PS384", SignatureKey::Kind::kRsa, 0, {DigestAlgorithm::kSha384, true}},
    {"PS512", SignatureKey::Kind::kRsa, 0, {DigestAlgorithm::kSha512, true}},
    {"ES256", SignatureKey::Kind::kEc, 256, {DigestAlgorithm::kSha256, false, true}},
    {"ES384", SignatureKey::Kind::kEc, 384, {DigestAlgorithm::kSha384, false, true}},
    {"ES512", SignatureKey::Kind::kEc, 521, {DigestAlgorithm::kSha512, false, true}},
    {"EdDSA", SignatureKey::Kind::kEd25519, 0, {}},
    {"Ed25519", SignatureKey::Kind::kEd25519, 0, {}},
    {"HS256", SignatureKey::Kind::kSecret, 0, {DigestAlgorithm::kSha256}},
    {"HS384", SignatureKey::Kind::kSecret, 0, {DigestAlgorithm::kSha384}},
    {"HS512", SignatureKey::Kind::kSecret, 0, {DigestAlgorithm::kSha512}},
}};

const Algorithm* find_key_algorithm(const NamedKey& named) {
  for (const Algorithm& each : kAlgorithms) {
    if (each.kind == named.key.kind() && (each.bits == 0 || each.bits == named.key.key_size_bits()) &&
        (named.algorithm.empty() || named.algorithm == each.name))
      return &each;
  }
  return nullptr;
}

std::optional<wire::Json> read_object(std::string_view encoded) {
  const std::optional<std::string> text = from_base64url(encoded);
  if (!text) return std::nullopt;
  Result<wire::Json> object = wire::Json::parse(*text);
  if (!object || !object->is_kind(JsonKind::kObject)) return std::nullopt;
  return *std::move(object);
}

// Parses a time claim (NumericDate), which may have a fractional part (RFC 7519 section 2).
std::optional<std::int64_t> read_time(const wire::Json* claim) {
  if (claim == nullptr || !claim->is_kind(JsonKind::kNumber)) return std::nullopt;
  const std::string& text = claim->text();
  double seconds = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), seconds).ec != std::errc()) return std::nullopt;
  return static_cast<std::int64_t>(std::clamp(seconds, 0.0, 1e15));
}

// Checks the JWT's signature against the keys. Returns the error, or nullopt if a key verifies it.
std::optional<JwtError> check_signature(const wire::Json& header, std::string_view message,
                                        std::string_view signature, const Keys& keys) {
  const wire::Json* const named = header.find("alg");
  const wire::Json* const id = header.find("kid");
  // Reject any "crit" header, because no extensions are supported.
  if (named == nullptr || header.find("crit") != nullptr) return JwtError::kMalformed;
  JwtError fault = JwtError::kUnknownKey;
  for (const NamedKey& each : keys) {
    if (id != nullptr && !each.id.empty() && each.id != id->text()) continue;
    const Algorithm* const algorithm = find_key_algorithm(each);
    const bool fits = algorithm != nullptr && algorithm->name == named->text();
    if (fits && each.key.verify_signature(algorithm->scheme, message, signature)) return std::nullopt;
    fault = std::max(fault, fits ? JwtError::kBadSignature : JwtError::kAlgorithm);
  }
  return fault;
}

bool value_matches(const wire::Json& value, std::string_view pattern) {
  if (value.is_kind(JsonKind::kBool)) return pattern == (value.as_bool() ? "true" : "false");
  return (value.is_kind(JsonKind::kString) || value.is_kind(JsonKind::kNumber)) &&
         http::matches_pattern(pattern, value.text());
}

bool word_matches(std::string_view words, std::string_view pattern) {
  for (std::size_t at = 0; at < words.size();) {
    const std::size_t end = std::min(words.find(' ', at), words.size());
    if (http::matches_pattern(pattern, words.substr(at, end - at))) return true;
    at = end + 1;
  }
  return false;
}

// Returns true if the string can be sent unchanged as a header value. Header values are trimmed, and "admin "
// must not arrive as "admin".
bool fits_header(const wire::Json& value) {
  const std::string& text = value.text();
  return value.is_kind(JsonKind::kString) && std::all_of(text.begin(), text.end(), http::is_value_char) &&
         http::trim(text).size() == text.size();
}

}  // namespace

Expected<VerifiedJwt, JwtError> verify_jwt(std::string_view token, const Keys& keys) {
  const Unexpected<JwtError> malformed(JwtError::kMalformed);
  if (std::count(token.begin(), token.end(), '.') != 2) return malformed;
  const std::size_t first = token.find('.');
  const std::size_t last = token.rfind('.');
  const std::optional<wire::Json> header = read_object(token.substr(0, first));
  const std::optional<std::string> signature = from_base64url(token.substr(last + 1));
  if (!header || !signature) return malformed;
  if (const auto fault = check_signature(*header, token.substr(0, last), *signature, keys))
    return Unexpected<JwtError>(*fault);
  std::optional<wire::Json> claims = read_object(token.substr(first + 1, last - first - 1));
  if (!claims) return malformed;
  const std::optional<std::int64_t> expires_s = read_time(claims->find("exp"));
  const std::optional<std::int64_t> begins_s = read_time(claims->find("nbf"));
  if (!expires_s || (!begins_s && claims->find("nbf") != nullptr)) return malformed;
  return VerifiedJwt{*std::move(claims), begins_s.value_or(0), *expires_s};
}

const wire::Json* find_claim(const wire::Json& claims, std::string_view name) {
  const wire::Json* within = &claims;
  while (within != nullptr) {
    // Try the whole name first, because claim names are often URLs that contain dots.
    if (const wire::Json* const claim = within->find(name))
      return claim->is_kind(JsonKind::kNull) ? nullptr : claim;
    const std::size_t dot = name.find('.');
    if (dot == std::string_view::npos) break;
    within = within->find(name.substr(0, dot));
    name.remove_prefix(dot + 1);
  }
  return nullptr;
}

bool claim_contains(const wire::Json* claim, std::string_view value) {
  const auto is_it = [value](const wire::Json& each) {
    return each.is_kind(JsonKind::kString) && each.text() == value;
  };
  if (claim == nullptr) return false;
  return claim->is_kind(JsonKind::kArray) ? std::any_of(claim->items().begin(), claim->items().end(), is_it)
                                          : is_it(*claim);
}

bool claims_satisfy(const wire::Json& claims, std::string_view condition) {
  const std::string_view name = condition.substr(0, condition.find('='));
  const wire::Json* const claim = find_claim(claims, name);
  if (claim == nullptr || name.size() == condition.size()) return claim != nullptr;
  const std::string_view pattern = condition.substr(name.size() + 1);
  if (claim->is_kind(JsonKind::kArray)) {
    return std::any_of(claim->items().begin(), claim->items().end(),
                       [pattern](const wire::Json& each) { return value_matches(each, pattern); });
  }
  return name == "scope" || name == "scp" ? word_matches(claim->text(), pattern)
                                          : value_matches(*claim, pattern);
}

std::string claim_to_header_value(const wire::Json& claim) {
  if (fits_header(claim)) return claim.text();
  const auto fits_list = [](const wire::Json& each) {
    return fits_header(each) && each.text().find(',') == std::string::npos;
  };
  std::string value;
  if (claim.is_kind(JsonKind::kArray) && std::all_of(claim.items().begin(), claim.items().end(), fits_list)) {
    for (const wire::Json& each : claim.items()) value.append(value.empty() ? "" : ",").append(each.text());
    return value;
  }
  // Escape DEL, which JSON allows but a header value does not.
  for (const char c : claim.to_text())
    value.append(c == '\x7f' ? std::string_view("\\u007f") : std::string_view(&c, 1));
  return value;
}

}  // namespace meridian::signing

#include "lib/signing/key_file.h"

#include <algorithm>
#include <utility>

#include "lib/signing/encodings.h"
#include "lib/wire/json.h"

namespace meridian::signing {
namespace {

Failure bad_file(std::string why) {
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator, std::move(why));
}

std::string string_member(const wire::Json& key, std::string_view name) {
  const wire::Json* const value = key.find(name);
  return value != nullptr && value->is_kind(wire::Json::Kind::kString) ? value->text() : std::string();
}

// Returns an EC coordinate at the full size of its curve. Issuers that encode it as an integer drop leading
// zeros, or add one for the sign.
std::string full_size_coordinate(std::string bytes, std::string_view curve) {
  std::size_t size = 32;
  if (curve == "P-384") size = 48;
  if (curve == "P-521") size = 66;
  bytes.erase(0, bytes.find_first_not_of('\0'));
  return std::string(size - std::min(size, bytes.size()), '\0').append(bytes);
}

Result<SignatureKey> read_web_key(const wire::Json& key) {
  const auto bytes = [&](std::string_view name) {
    return from_base64url(string_member(key, name)).value_or("");
  };
  const std::string type = string_member(key, "kty");
  if (type == "RSA") return SignatureKey::from_rsa(bytes("n"), bytes("e"));
  const std::string curve = string_member(key, "crv");
  if (type == "EC")
    return SignatureKey::from_ec(curve, full_size_coordinate(bytes("x"), curve),
                                 full_size_coordinate(bytes("y"), curve));
  if (type == "OKP" && curve == "Ed25519") return SignatureKey::from_ed25519(bytes("x"));
  if (type == "oct") return SignatureKey::from_secret(bytes("k"));
  return bad_file("the key's type must be RSA, EC, Ed25519 or oct");
}

Result<Keys> check_key_count(Keys keys) {
  if (keys.empty()) return bad_file("there is no key for signatures");
  if (keys.size() > kMaxKeys) return bad_file("there are more than " + std::to_string(kMaxKeys) + " keys");
  const auto without_id = std::ranges::count_if(keys, [](const NamedKey& each) { return each.id.empty(); });
  if (static_cast<std::size_t>(without_id) > kMaxCandidateKeys)
    return bad_file("there are more than " + std::to_string(kMaxCandidateKeys) + " keys without a `kid`");
  return keys;
}

// Reads Google's older format, in which Firebase publishes keys: an object that maps key IDs to certificates.
Keys read_certificate_map(const wire::Json& map) {
  Keys keys;
  for (std::size_t i = 0; i < map.member_names().size(); ++i) {
    if (Result<NamedKey> key = parse_published_pem(map.items()[i].text(), map.member_names()[i]))
      keys.push_back(*std::move(key));
  }
  return keys;
}

Result<Keys> read_set(std::string_view text, bool is_published) {
  const Result<wire::Json> set = wire::Json::parse(text);
  const wire::Json* const list = set ? set->find("keys") : nullptr;
  if (Keys keys = set && list == nullptr ? read_certificate_map(*set) : Keys(); !keys.empty())
    return check_key_count(std::move(keys));
  if (list == nullptr || !list->is_kind(wire::Json::Kind::kArray))
    return bad_file("the text is not a JSON Web Key Set: an object with the array \"keys\"");
  Keys keys;
  for (std::size_t i = 0; i < list->items().size() && keys.size() <= kMaxKeys; ++i) {
    const wire::Json& each = list->items()[i];
    if (string_member(each, "use") == "enc") continue;
    Result<SignatureKey> key = read_web_key(each);
    if (is_published && (!key || key->kind() == SignatureKey::Kind::kSecret)) continue;
    if (!key) return bad_file("keys[" + std::to_string(i) + "]: " + key.error().context);
    keys.push_back({*std::move(key), string_member(each, "kid"), string_member(each, "alg")});
  }
  return check_key_count(std::move(keys));
}

constexpr std::string_view kSpace = " \t\r\n";

// Returns the length of the first entry in `text`: a PEM block or a single line.
std::size_t entry_size(std::string_view text) {
  const std::size_t last_line = text.starts_with("-----BEGIN ") ? text.find("-----END ") : 0;
  return std::min(text.find('\n', last_line), text.size());
}

Result<NamedKey> read_entry(std::string_view entry) {
  if (entry.starts_with("-----BEGIN ")) {
    Result<SignatureKey> key = SignatureKey::from_pem(entry);
    if (!key) return Failure(key.error());
    return NamedKey{*std::move(key)};
  }
  const std::string_view digits = entry.substr(0, entry.find_last_not_of(kSpace) + 1);
  std::optional<std::string> bytes = from_hex(digits);
  if (!bytes)
    return bad_file(
        "found neither a key in PEM nor a secret in hex digits; encode a secret with `xxd -p -c 256`, or "
        "convert a DER key with `openssl pkey -pubin -inform DER`");
  Result<SignatureKey> secret = SignatureKey::from_secret(*std::move(bytes));
  if (!secret) return Failure(secret.error());
  NamedKey named{*std::move(secret)};
  if (Result<SignatureKey> undecoded = SignatureKey::from_secret(std::string(digits)))
    named.undecoded_secret = *std::move(undecoded);
  return named;
}

}  // namespace

Result<Keys> parse_key_file(std::string_view text) {
  std::size_t at = text.find_first_not_of(kSpace);
  if (at != std::string_view::npos && text[at] == '{') return read_set(text, false);
  Keys keys;
  while (at != std::string_view::npos && keys.size() <= kMaxKeys) {
    const std::string_view entry = text.substr(at, entry_size(text.substr(at)));
    // Skip comments, and the EC PARAMETERS block that `openssl ecparam -genkey` writes before the key.
    if (!entry.starts_with('#') && !entry.starts_with("-----BEGIN EC PARAMETERS")) {
      Result<NamedKey> key = read_entry(entry);
      const std::string_view above = text.substr(0, at);
      if (!key) {
        return bad_file("line " + std::to_string(1 + std::count(above.begin(), above.end(), '\n')) + ": " +
                        key.error().context);
      }
      keys.push_back(*std::move(key));
    }
    at = text.find_first_not_of(kSpace, at + entry.size());
  }
  return check_key_count(std::move(keys));
}

Result<Keys> parse_published_jwks(std::string_view text) { return read_set(text, true); }

Result<NamedKey> parse_published_pem(std::string_view text, std::string id) {
  text.remove_prefix(std::min(text.find_first_not_of(kSpace), text.size()));
  Result<SignatureKey> key = SignatureKey::from_pem(text);
  if (!key || key->can_sign()) return bad_file("the text is not a usable public key in PEM");
  return NamedKey{*std::move(key), std::move(id)};
}

Result<std::string> parse_discovery_document(std::string_view text, std::string_view issuer) {
  constexpr std::size_t kMaxQuotedBytes = 300;
  const Result<wire::Json> document = wire::Json::parse(text);
  std::string url = document ? string_member(*document, "jwks_uri") : std::string();
  if (url.empty()) return bad_file("the text is not a discovery document: an object with \"jwks_uri\"");
  const std::string described = string_member(*document, "issuer");
  if (described == issuer) return url;
  std::string why = "`issuer` must be exactly as in this document, which has ";
  wire::append_json_string(std::string_view(described).substr(0, kMaxQuotedBytes), why);
  return bad_file(std::move(why));
}

}  // namespace meridian::signing

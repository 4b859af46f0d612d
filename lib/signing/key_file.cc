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

Result<SignatureKey> read_web_key(const wire::Json& key) {
  const auto bytes = [&](std::string_view name) {
    return from_base64url(string_member(key, name)).value_or("");
  };
  const std::string type = string_member(key, "kty");
  if (type == "RSA") return SignatureKey::from_rsa(bytes("n"), bytes("e"));
  if (type == "EC") return SignatureKey::from_ec(string_member(key, "crv"), bytes("x"), bytes("y"));
  if (type == "OKP" && string_member(key, "crv") == "Ed25519") return SignatureKey::from_ed25519(bytes("x"));
  if (type == "oct") return SignatureKey::from_secret(bytes("k"));
  return bad_file("the key's type must be RSA, EC, Ed25519 or oct");
}

Result<Keys> check_key_count(Keys keys) {
  if (keys.empty()) return bad_file("there is no key for signatures");
  if (keys.size() > kMaxKeys) return bad_file("there are more than " + std::to_string(kMaxKeys) + " keys");
  return keys;
}

Result<Keys> read_set(std::string_view text, bool is_published) {
  const Result<wire::Json> set = wire::Json::parse(text);
  const wire::Json* const list = set ? set->find("keys") : nullptr;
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

Result<SignatureKey> read_entry(std::string_view entry) {
  if (entry.starts_with("-----BEGIN ")) return SignatureKey::from_pem(entry);
  std::optional<std::string> secret = from_hex(entry.substr(0, entry.find_last_not_of(kSpace) + 1));
  if (!secret) return bad_file("found neither a key in PEM nor a secret in hex digits");
  return SignatureKey::from_secret(*std::move(secret));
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
      Result<SignatureKey> key = read_entry(entry);
      const std::string_view above = text.substr(0, at);
      if (!key) {
        return bad_file("line " + std::to_string(1 + std::count(above.begin(), above.end(), '\n')) + ": " +
                        key.error().context);
      }
      keys.push_back({*std::move(key)});
    }
    at = text.find_first_not_of(kSpace, at + entry.size());
  }
  return check_key_count(std::move(keys));
}

Result<Keys> parse_published_jwks(std::string_view text) { return read_set(text, true); }

}  // namespace meridian::signing

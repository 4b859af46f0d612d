#include "lib/signing/akamai.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "lib/base/digest.h"
#include "lib/http/chars.h"
#include "lib/http/percent_decoding.h"
#include "lib/signing/encodings.h"

namespace meridian::signing {
namespace {

constexpr std::string_view kHmacField = "~hmac=";

template <class Take>
bool each_piece(std::string_view text, char separator, const Take& on_piece) {
  for (std::size_t at = 0; at <= text.size();) {
    const std::size_t end = std::min(text.find(separator, at), text.size());
    if (!on_piece(text.substr(at, end - at))) return false;
    at = end + 1;
  }
  return true;
}

bool read_token_field(std::string_view name, std::string_view value, AccessGrant& to) {
  if (name == "exp" || name == "st") {
    const std::optional<std::int64_t> time_s = parse_unix_seconds(value);
    (name == "exp" ? to.expires_s : to.begins_s) = time_s.value_or(0);
    return time_s.has_value();
  }
  if (name == "ip") {
    const Result<Cidr> network = Cidr::parse(http::percent_decode(value));
    if (network) to.network = *network;
    return network.has_value();
  }
  if (name != "acl") return name == "id" || name == "data";
  return each_piece(value, '!', [&](std::string_view path) {
    append_url_patterns({}, path, to.urls);
    return true;
  });
}

// Parses the fields of an Akamai token. Rejects unknown and repeated fields, which prevents this attack:
// 1. A client gets a token for the path "/a~acl=*". The signed text is then "exp=...~url=/a~acl=*".
// 2. The client sends that text as a token's fields. If "url" were ignored, "acl=*" would grant every path.
std::optional<AccessGrant> read_token_fields(std::string_view fields) {
  AccessGrant grant;
  std::vector<std::string_view> names;
  const bool is_well = each_piece(fields, '~', [&](std::string_view field) {
    const std::size_t equals = field.find('=');
    const std::string_view name = field.substr(0, equals);
    if (equals == std::string_view::npos || std::find(names.begin(), names.end(), name) != names.end())
      return false;
    names.push_back(name);
    return read_token_field(name, field.substr(equals + 1), grant);
  });
  if (!is_well || grant.expires_s == 0) return std::nullopt;
  return grant;
}

// Percent-encodes a URL like Akamai's token generators do when their "escape early" option is on: everything
// except letters, digits, "-", "_" and ".".
std::string escaped_early(std::string_view text) {
  std::string escaped;
  for (const char c : text) {
    if (http::is_letter(c) || http::is_digit(c) || c == '-' || c == '_' || c == '.')
      escaped += c;
    else
      escaped.append("%").append(to_hex({&c, 1}));
  }
  return escaped;
}

}  // namespace

bool has_akamai_acl(std::string_view token) {
  return token.find(kHmacField) != std::string_view::npos && token.find("~acl=") != std::string_view::npos;
}

Expected<AccessGrant, SignatureError> verify_akamai_token(std::string_view token, std::string_view target,
                                                          const Keys& keys) {
  const std::string text =
      token.find(kHmacField) == std::string_view::npos ? http::percent_decode(token) : std::string(token);
  const Unexpected<SignatureError> malformed(SignatureError::kMalformed);
  const std::size_t mark = text.rfind(kHmacField);
  if (mark == std::string::npos) return malformed;
  const std::string fields = text.substr(0, mark);
  const std::string hmac = from_hex(text.substr(mark + kHmacField.size())).value_or("");
  std::optional<AccessGrant> grant = read_token_fields(fields);
  if (!grant || (hmac.size() != 32 && hmac.size() != 20)) return malformed;
  const SignatureScheme scheme{hmac.size() == 32 ? DigestAlgorithm::kSha256 : DigestAlgorithm::kSha1};
  const auto is_signed = [&](const std::string& message) {
    return std::any_of(keys.begin(), keys.end(), [&](const NamedKey& each) {
      return each.key.kind() == SignatureKey::Kind::kSecret &&
             each.key.verify_signature(scheme, message, hmac);
    });
  };
  const bool holds = grant->urls.empty() ? is_signed(fields + "~url=" + std::string(target)) ||
                                               is_signed(fields + "~url=" + escaped_early(target))
                                         : is_signed(fields);
  if (!holds) return Unexpected<SignatureError>(SignatureError::kMismatch);
  return *std::move(grant);
}

Result<std::string> sign_akamai_token(const SigningRequest& request, const SignatureKey& secret) {
  if (request.paths.find_first_of("~&;# ") != std::string_view::npos) {
    return fail(
        ErrorCode::kInvalid, ErrorSource::kOperator,
        "a token cannot name paths with a space or one of ~ & ; #; write ? in place of that character");
  }
  std::string fields;
  if (request.network) fields.append("ip=").append(request.network->to_string()).append("~");
  fields.append("exp=").append(std::to_string(request.expires_s));
  if (!request.paths.empty()) fields.append("~acl=").append(request.paths);
  const Result<std::string> hmac =
      secret.sign(DigestAlgorithm::kSha256,
                  request.paths.empty() ? fields + "~url=" + std::string(request.url.target) : fields);
  if (!hmac) return Failure(hmac.error());
  return fields.append(kHmacField).append(to_hex(*hmac));
}

}  // namespace meridian::signing

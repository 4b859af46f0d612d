#include "control-plane/preshared_secrets.h"

#include <string>
#include <tuple>
#include <utility>

#include "lib/base/bounded_file.h"
#include "lib/base/digest.h"

namespace meridian::control {
namespace {

Failure preshared_secret_error(std::string_view key, const std::string& sentence) {
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator, std::string(key) + ": " + sentence);
}

Result<std::string> read_preshared_secret(std::string_view key, const std::string& path) {
  Result<std::string> line = read_first_line(path);
  if (!line) return preshared_secret_error(key, line.error().context);
  line->erase(line->find_last_not_of(" \t\r") + 1);
  return line;
}

Result<ApiTokenWithSecret> load_preshared_admin_token(const std::string& path) {
  Result<std::string> text = read_preshared_secret("admin_token", path);
  if (!text) return Failure(text.error());
  ApiTokenWithSecret made = make_api_token("first-admin", TokenRole::kAdmin, {});
  made.text = *std::move(text);
  made.token.id = extract_token_id(made.text);
  made.token.digest = sha256_hex(made.text);
  if (!made.token.id.empty()) return made;
  return preshared_secret_error("admin_token", path + ": must hold mer_ and 64 hex digits in lower case");
}

}  // namespace

Result<PresharedSecrets> load_preshared_secrets(const config::ControlConfig& config) {
  PresharedSecrets secrets;
  if (!config.admin_token_file.empty()) {
    Result<ApiTokenWithSecret> token = load_preshared_admin_token(config.admin_token_file);
    if (!token) return Failure(token.error());
    secrets.admin_token = *std::move(token);
  }
  for (const auto& [key, path, role] :
       {std::tuple("join_secret", &config.join_secret_file, wire::JoinRole::kEdge),
        std::tuple("name_server_secret", &config.name_server_secret_file, wire::JoinRole::kNameServer)}) {
    if (path->empty()) continue;
    if (!config.tls) return preshared_secret_error(key, "needs `tls`, because machines join over TLS");
    const Result<std::string> text = read_preshared_secret(key, *path);
    if (!text) return Failure(text.error());
    if (text->starts_with("mjt") || text->starts_with("mer_"))
      return preshared_secret_error(key, *path + ": must not begin with mjt or mer_, as tokens do");
    const Result<std::string> secret = wire::join_secret_from_shared_text(*text);
    if (!secret) return preshared_secret_error(key, *path + ": " + secret.error().context);
    JoinTokenRecord record{.name = "(" + std::string(key) + ")", .role = role, .digest = sha256_hex(*secret)};
    if (!secrets.join_secrets.empty() && secrets.join_secrets.front().digest == record.digest)
      return preshared_secret_error(key,
                                    "must differ from join_secret, or a name server could join as an edge");
    secrets.join_secrets.push_back(std::move(record));
  }
  return secrets;
}

}  // namespace meridian::control

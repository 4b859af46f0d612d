#include <algorithm>

#include "config/check_parts.h"
#include "config/values.h"
#include "lib/http/chars.h"
#include "lib/http/message.h"

namespace meridian::config {
namespace {

// Reports an error if a header meant to carry the client's identity is a standard HTTP header. Such a header
// would be overwritten with a claim, or stripped from every request.
void check_identity_header(const std::string& name, const std::string& path, Diagnostics& problems) {
  if (http::field_id(name) != http::FieldId::kOther)
    problems.add_invalid_value(path, quote_for_error_message(name), "a header of your own, such as X-User");
}

bool is_url_of_keys(std::string_view url) {
  const std::size_t query = std::min(url.find('?'), url.size());
  return parse(Url{}, url.substr(0, query)) && std::all_of(url.begin(), url.end(), http::is_target_char);
}

void check_jwt(const RequireJwtConfig& jwt, const std::string& path, Diagnostics& problems) {
  if (jwt.keys_file.empty() == jwt.keys_url.empty())
    problems.add_error(path, "needs the keys of the issuer; set either `keys` or `keys_url`");
  if (!jwt.keys_url.empty() && !is_url_of_keys(jwt.keys_url))
    problems.add_invalid_value(path + ".keys_url", quote_for_error_message(jwt.keys_url),
                               "a URL that begins with https:// or http://");
  if (!jwt.ca_file.empty() && !jwt.keys_url.starts_with("https://"))
    problems.add_error(path + ".ca", "has no effect without a `keys_url` that begins with https://");
  for (const HeaderValue& header : jwt.headers) {
    check_identity_header(header.name, path + ".headers", problems);
    if (header.value.empty())
      problems.add_error(path + ".headers", "names no claim for " + quote_for_error_message(header.name));
  }
}

}  // namespace

std::vector<AccessRequirementFile> access_requirement_files(const RequireConfig& require) {
  std::vector<AccessRequirementFile> files;
  if (require.signature) files.push_back({"signature.keys", require.signature->keys_file});
  if (require.login) files.push_back({"login.users", require.login->users_file});
  if (require.jwt) files.push_back({"jwt.keys", require.jwt->keys_file});
  if (require.jwt) files.push_back({"jwt.ca", require.jwt->ca_file});
  std::erase_if(files, [](const AccessRequirementFile& each) { return each.file.empty(); });
  return files;
}

void check_access_requirement(const RequireConfig& require, const std::string& path, FileLocation files,
                              Diagnostics& problems) {
  if (require.networks.empty() && require.countries.empty() && !require.signature && !require.jwt &&
      !require.login && problems.empty())
    problems.add_error(path, "requires nothing; set `network`, `country`, `signature`, `jwt` or `login`");
  if (std::find(require.except.begin(), require.except.end(), "*") != require.except.end() ||
      std::find(require.except.begin(), require.except.end(), "/*") != require.except.end())
    problems.add_error(path + ".except", "excepts every path, so that nothing is required");
  if (require.jwt) check_jwt(*require.jwt, path + ".jwt", problems);
  if (require.login && !require.login->user_header.empty())
    check_identity_header(require.login->user_header, path + ".login.user_header", problems);
  if (require.login && require.login->realm.find_first_of("\"\\") != std::string::npos)
    problems.add_invalid_value(path + ".login.realm", quote_for_error_message(require.login->realm),
                               "text without \" and \\");
  if (require.login && require.jwt && require.jwt->cookie.empty() && require.jwt->query.empty())
    problems.add_error(
        path, "`login` and `jwt` both need the header Authorization; set `jwt.cookie`, or remove one");
  if (files == FileLocation::kOtherMachine) return;
  for (const AccessRequirementFile& each : access_requirement_files(require))
    check_file_readable(each.file, path + "." + std::string(each.key), problems);
}

}  // namespace meridian::config

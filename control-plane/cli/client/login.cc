#include "control-plane/cli/client/login.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>

#include "control-plane/cli/output/output.h"
#include "lib/base/bounded_file.h"
#include "lib/base/private_file.h"
#include "lib/base/state_folder.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::cli {
namespace {

constexpr std::size_t kMaxBytes = 64 * 1024;

// Reads the additional servers. The first stays in `server`, for compatibility with older releases.
void read_more_servers(wire::JsonObjectReader& fields, SavedLogin& login) {
  const wire::Json* const more =
      fields.has_member("more_servers") ? fields.read_array("more_servers", kMaxLoginServers) : nullptr;
  for (std::size_t i = 0; more != nullptr && i < more->items().size(); ++i) {
    if (!more->items()[i].is_kind(wire::Json::Kind::kString))
      fields.report_invalid("more_servers", "must be strings");
    login.servers.push_back(more->items()[i].text());
  }
}

}  // namespace

std::string default_login_path() { return default_login_file(); }

Result<SavedLogin> read_login(const std::string& path) {
  struct stat info{};
  if (::stat(path.c_str(), &info) != 0) return make_user_error(std::string(kNotLoggedIn));
  if ((info.st_mode & 077U) != 0)
    return make_user_error(path + ": other users can read this file; run: chmod 600 " + path);
  const Result<std::string> text = read_bounded_file(path, kMaxBytes);
  if (!text) return make_user_error(text.error().context);
  wire::JsonLimits limits;
  limits.bytes = kMaxBytes;
  const Result<wire::Json> json = wire::Json::parse(*text, limits);
  if (!json) return make_user_error(path + ": " + json.error().context);
  wire::JsonObjectReader fields(*json, path);
  SavedLogin login;
  login.servers = {fields.read_string("server", 1, 1024)};
  read_more_servers(fields, login);
  login.token = fields.read_string("token", 1, 1024);
  login.ca_file = fields.read_string_or("ca", "", 4096);
  login.pin = fields.read_string_or("pin", "", 64);
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return login;
}

Result<void> write_login(const std::string& path, const SavedLogin& login) {
  std::error_code error;
  const std::filesystem::path folder = std::filesystem::path(path).parent_path();
  if (!folder.empty()) std::filesystem::create_directories(folder, error);
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("server").string(login.servers.front()).key("token").string(login.token);
  if (login.servers.size() > 1) {
    writer.key("more_servers").begin_array();
    for (std::size_t i = 1; i < login.servers.size(); ++i) writer.string(login.servers[i]);
    writer.end_array();
  }
  // Save the CA file's path as an absolute path, so that it works from any working directory.
  if (!login.ca_file.empty())
    writer.key("ca").string(std::filesystem::absolute(login.ca_file, error).string());
  if (!login.pin.empty()) writer.key("pin").string(login.pin);
  writer.end_object();
  return write_private_file(path, text + "\n");
}

std::string explain_login_failure(const SavedLogin& login, const std::string& server, const Error& error) {
  const auto error_contains = [&](std::string_view words) {
    return error.context.find(words) != std::string::npos;
  };
  const bool is_https = server.starts_with("https://");
  if (!is_https && error.code == ErrorCode::kClosed)
    return error.context + "; if the server uses TLS, write https:// in --server";
  // Add a CA hint only for OpenSSL's "untrusted issuer" messages, not for host name or expiry errors.
  if (!is_https || (!error_contains("self-signed certificate") && !error_contains("issuer certificate")))
    return error.context;
  if (!login.pin.empty())
    return error.context + "; none of the server's certificates has the fingerprint of --ca-fingerprint";
  if (!login.ca_file.empty())
    return error.context + "; the authority in " + login.ca_file + " has not signed the server's certificate";
  return error.context + "; name the authority to trust with --ca or --ca-fingerprint";
}

Result<std::string> read_token(const std::string& path) {
  const Result<std::string> first_line =
      path == "-" ? read_first_line_from_fd(STDIN_FILENO, "standard input") : read_first_line(path);
  if (!first_line) return make_user_error(first_line.error().context);
  std::string line = *first_line;
  while (!line.empty() && (line.back() == '\r' || line.back() == ' ')) line.pop_back();
  if (line.empty()) return make_user_error(path + ": the first line holds no token");
  return line;
}

}  // namespace meridian::cli

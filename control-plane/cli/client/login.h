#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"

namespace meridian::cli {

// The control nodes' addresses and the API token, saved in a file that only its owner can read.
struct SavedLogin {
  std::vector<std::string> servers;  // control node URLs, as http(s)://host[:port]; at least one
  std::string token;
  std::string ca_file = {};  // CA file for https; the system's CAs are used if this and `pin` are empty
  std::string pin = {};      // pinned CA certificate for https, as its SHA-256 fingerprint in hex
};

inline constexpr std::size_t kMaxLoginServers = 32;
inline constexpr std::string_view kNotLoggedIn =
    "not logged in; use `sudo meridian` on the control node, or run: meridian login --server URL "
    "--token-file FILE";

// Returns the default credentials file: $MERIDIAN_LOGIN, or ~/.config/meridian/login.json.
std::string default_login_path();
// Reads the saved credentials. Fails if other users can access the file.
[[nodiscard]] Result<SavedLogin> read_login(const std::string& path);
[[nodiscard]] Result<void> write_login(const std::string& path, const SavedLogin& login);
// Returns the message for a failed login, with a hint about the likely mistake.
std::string explain_login_failure(const SavedLogin& login, const std::string& server, const Error& error);
// Reads the API token from the first line of a file, or of standard input for "-". Tokens are never passed as
// arguments, which other users can see.
[[nodiscard]] Result<std::string> read_token(const std::string& path);

}  // namespace meridian::cli

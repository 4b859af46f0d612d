#pragma once

#include <string>
#include <vector>

#include "lib/base/result.h"

namespace meridian::cli {

// The addresses of the control plane's nodes and the token for them, kept in a file that only its owner can
// read.
struct SavedLogin {
  std::vector<std::string> servers;  // http(s)://host[:port], at least one
  std::string token;
  std::string ca_file = {};  // for https; without this and `pin`: the system's authorities
  std::string pin = {};      // for https: SHA-256 of the authority's certificate, in hex
};

// The default file: $MERIDIAN_LOGIN, or ~/.config/meridian/login.json.
std::string login_file();
// An error when other users can read the file.
[[nodiscard]] Result<SavedLogin> read_login(const std::string& path);
[[nodiscard]] Result<void> write_login(const std::string& path, const SavedLogin& login);
// The message for a server that could not be asked, with the likely mistake in the login.
std::string explain_login_failure(const SavedLogin& login, const std::string& server, const Error& error);
// Reads the first line of a file, or of standard input for "-". A token is never an argument, which other
// users see.
[[nodiscard]] Result<std::string> read_token(const std::string& path);

}  // namespace meridian::cli

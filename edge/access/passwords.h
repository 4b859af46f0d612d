#pragma once

#include <string>

namespace meridian::edge {

// Returns true if `password` matches `hash`. Supports bcrypt, SHA-256 and SHA-512 crypt, yescrypt, Apache
// MD5, SHA-1 and DES. May take seconds of CPU time.
bool verify_password(const std::string& hash, const std::string& password);

}  // namespace meridian::edge

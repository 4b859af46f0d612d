#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/result.h"

namespace meridian::edge {

// The users of a file that htpasswd writes. Immutable; any thread.
class HtpasswdUsers {
 public:
  // Lines of "name:hash", with comments behind "#". An error names the line, and shows nothing of it.
  [[nodiscard]] static Result<HtpasswdUsers> read(std::string_view text);

  struct Entry {
    std::string_view hash;  // empty: there are no users
    bool is_user = false;
  };
  // For an unknown name, the hash of some user, always the same one. A check against that takes as long as a
  // user's does, so its time does not tell which names exist.
  Entry find(std::string_view name) const;

 private:
  std::vector<std::pair<std::string, std::string>> users_;  // by name
  std::uint64_t seed_ = 0;                                  // secret, and the same on all edges
};

// bcrypt, SHA-256 and SHA-512 crypt, yescrypt, Apache's MD5, SHA-1 and DES. Takes up to seconds of CPU.
bool verify_password(const std::string& hash, const std::string& password);

}  // namespace meridian::edge

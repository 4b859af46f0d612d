#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/result.h"

namespace meridian::signing {

inline constexpr std::string_view kCryptDigits =
    "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
// The prefixes of the schemes that libcrypt does not know.
inline constexpr std::string_view kApacheMd5Scheme = "$apr1$";
inline constexpr std::string_view kSha1Scheme = "{SHA}";

// The users of an htpasswd file. Immutable and thread-safe.
class HtpasswdUsers {
 public:
  // Parses "name:hash" lines; lines that start with "#" are comments. An error gives the line number but not
  // the line's content.
  [[nodiscard]] static Result<HtpasswdUsers> parse(std::string_view text);

  struct Entry {
    // The hash to check the password against. For an unknown name, this is another user's hash, as a decoy.
    // Empty only if the file has no users.
    std::string_view hash;
    bool user_exists = false;
  };
  // Looks up a user. For an unknown name, returns a deterministic decoy hash of another user, so that timing
  // does not reveal which names exist.
  Entry find(std::string_view name) const;
  bool empty() const { return users_.empty(); }

 private:
  std::vector<std::pair<std::string, std::string>> users_;  // (name, hash) pairs, sorted by name

  // Secret seed that picks which user's hash find() returns for an unknown name; the same on all edges.
  std::uint64_t seed_ = 0;
};

}  // namespace meridian::signing

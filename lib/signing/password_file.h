#pragma once

#include <cstddef>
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
inline constexpr std::string_view kSaltedSha1Scheme = "{SSHA}";
inline constexpr std::string_view kPlaintextScheme = "{PLAIN}";
inline constexpr std::size_t kSha1DigestBytes = 20;

// The users of an htpasswd file. Immutable and thread-safe.
class HtpasswdUsers {
 public:
  // Parses "name:hash" and "name:hash:comment" lines; lines that start with "#" are comments. The first line
  // of a name counts. If that line is unusable, or has "!" or "*" before the hash, the user is locked out.
  // Fails if there are only unusable lines. Errors and warnings give a line's number but not its content.
  [[nodiscard]] static Result<HtpasswdUsers> parse(std::string_view text);

  struct Entry {
    // The hash to check the password against. For an unknown name, this is another user's hash, as a decoy.
    // Empty only if no user can log in.
    std::string_view hash;
    bool user_exists = false;
  };
  // Looks up a user. For an unknown or locked name, returns a deterministic decoy hash of another user, so
  // that timing does not reveal which names exist.
  Entry find(std::string_view name) const;
  // Returns true if the file has nothing but comments.
  bool empty() const { return users_.empty() && !has_locked_user_; }
  // Returns a few warnings about unusable and repeated lines.
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  std::vector<std::pair<std::string, std::string>> users_;  // (name, hash) pairs, sorted by name
  std::vector<std::string> warnings_;
  bool has_locked_user_ = false;

  // Secret seed that picks which user's hash find() returns for an unknown name; the same on all edges.
  std::uint64_t seed_ = 0;
};

}  // namespace meridian::signing

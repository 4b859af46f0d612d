#include "lib/signing/password_file.h"

#include <algorithm>
#include <array>

#include "lib/base/digest.h"
#include "lib/base/hash.h"
#include "lib/wire/json.h"

namespace meridian::signing {
namespace {

bool has_only_crypt_digits(std::string_view text) {
  return text.find_first_not_of(kCryptDigits) == std::string_view::npos;
}

// Returns true if `hash` has the form "$scheme$parameters$digest" of a scheme that the edge verifies.
bool is_modular_crypt_hash(std::string_view hash) {
  // Each prefix with the length of the text after the last "$".
  constexpr std::array<std::pair<std::string_view, std::size_t>, 15> kSchemes = {{{kApacheMd5Scheme, 22},
                                                                                  {"$1$", 22},
                                                                                  {"$2a$", 53},
                                                                                  {"$2b$", 53},
                                                                                  {"$2x$", 53},
                                                                                  {"$2y$", 53},
                                                                                  {"$3$", 32},
                                                                                  {"$5$", 43},
                                                                                  {"$6$", 86},
                                                                                  {"$7$", 43},
                                                                                  {"$y$", 43},
                                                                                  {"$gy$", 43},
                                                                                  {"$sha1$", 28},
                                                                                  {"$md5$", 22},
                                                                                  {"$md5,", 22}}};
  const std::size_t last_dollar = hash.rfind('$');
  const std::string_view digest = hash.substr(last_dollar + 1);
  return has_only_crypt_digits(digest) && std::ranges::any_of(kSchemes, [&](const auto& scheme) {
           return hash.starts_with(scheme.first) && last_dollar >= scheme.first.size() &&
                  digest.size() == scheme.second;
         });
}

bool is_password_hash(std::string_view hash) {
  if (hash.starts_with(kSha1Scheme))
    return from_base64(hash.substr(kSha1Scheme.size())).value_or("").size() == 20;
  if (hash.starts_with('$')) return is_modular_crypt_hash(hash);
  return hash.size() == 13 && has_only_crypt_digits(hash);
}

}  // namespace

Result<HtpasswdUsers> HtpasswdUsers::parse(std::string_view text) {
  HtpasswdUsers read;
  read.seed_ = hash_bytes(sha256(text));
  for (unsigned number = 1; !text.empty(); ++number) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    line = line.substr(0, line.find_last_not_of(" \t\r") + 1);
    if (line.empty() || line.starts_with('#')) continue;
    const std::string_view name = line.substr(0, line.find(':'));
    line.remove_prefix(std::min(name.size() + 1, line.size()));
    // Ignore anything after a second colon, where nginx allows a comment.
    std::string hash(line.substr(0, line.find(':')));
    if (name.empty() || !wire::is_utf8(name) || !is_password_hash(hash)) {
      return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                  "line " + std::to_string(number) +
                      ": found no name in UTF-8 with a hashed password; write the line with `htpasswd -B`");
    }
    read.users_.emplace_back(name, std::move(hash));
  }
  // Sort stably, so that the first of duplicate names wins.
  std::stable_sort(read.users_.begin(), read.users_.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  return read;
}

HtpasswdUsers::Entry HtpasswdUsers::find(std::string_view name) const {
  if (users_.empty()) return {};
  const std::string& decoy = users_[hash_bytes(name, seed_) % users_.size()].second;
  const auto found =
      std::lower_bound(users_.begin(), users_.end(), name,
                       [](const auto& user, std::string_view key) { return user.first < key; });
  if (found == users_.end() || found->first != name) return {decoy, false};
  return {found->second, true};
}

}  // namespace meridian::signing

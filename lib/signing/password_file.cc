#include "lib/signing/password_file.h"

#include <algorithm>
#include <array>
#include <unordered_set>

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
  const auto decoded_size = [hash](std::string_view scheme) {
    return from_base64(hash.substr(scheme.size())).value_or("").size();
  };
  if (hash.starts_with(kSha1Scheme)) return decoded_size(kSha1Scheme) == kSha1DigestBytes;
  if (hash.starts_with(kSaltedSha1Scheme)) return decoded_size(kSaltedSha1Scheme) >= kSha1DigestBytes;
  if (hash.starts_with(kPlaintextScheme)) return hash.size() > kPlaintextScheme.size();
  if (hash.starts_with('$')) return is_modular_crypt_hash(hash);
  // DES, in its extended and its traditional form.
  if (hash.starts_with('_')) return hash.size() == 20 && has_only_crypt_digits(hash.substr(1));
  return hash.size() == 13 && has_only_crypt_digits(hash);
}

std::string_view without_blanks(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\r";
  text.remove_prefix(std::min(text.find_first_not_of(kBlanks), text.size()));
  return text.substr(0, text.find_last_not_of(kBlanks) + 1);
}

struct PasswordLine {
  explicit PasswordLine(std::string_view line) : name(line.substr(0, line.find(':'))) {
    line.remove_prefix(std::min(name.size() + 1, line.size()));
    hash = line.substr(0, line.find(':'));
  }

  bool is_locked() const { return hash.starts_with('!') || hash.starts_with('*'); }
  // Returns why the line is unusable, or "".
  std::string_view defect() const {
    if (name.empty() || !wire::is_utf8(name)) return "found no name in UTF-8";
    if (is_locked() || is_password_hash(hash)) return "";
    return "found no password hash of a known scheme; write the line with `htpasswd -B`";
  }

  std::string_view name;
  std::string_view hash;
};

}  // namespace

Result<HtpasswdUsers> HtpasswdUsers::parse(std::string_view text) {
  constexpr std::size_t kMaxWarnings = 20;
  HtpasswdUsers read;
  read.seed_ = hash_bytes(sha256(text));
  std::unordered_set<std::string_view> names;
  std::size_t warning_count = 0;
  const auto warn = [&](unsigned number, std::string_view cause, std::string_view effect) {
    if (++warning_count > kMaxWarnings) return;
    read.warnings_.emplace_back("line ")
        .append(std::to_string(number))
        .append(": ")
        .append(cause)
        .append(effect);
  };
  constexpr std::string_view kLockedOut = ". This user cannot log in";
  for (unsigned number = 1; !text.empty(); ++number) {
    const std::string_view whole = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(whole.size() + 1, text.size()));
    const std::string_view content = without_blanks(whole);
    if (content.empty() || content.starts_with('#')) continue;
    const PasswordLine line(content);
    if (!line.name.empty() && !names.insert(line.name).second) {
      warn(number, "an earlier line has the same name", ", so this line is ignored");
    } else if (const std::string_view defect = line.defect(); !defect.empty()) {
      warn(number, defect, kLockedOut);
    } else if (line.is_locked()) {
      read.has_locked_user_ = true;
      warn(number, "\"!\" or \"*\" locks the password", kLockedOut);
    } else {
      read.users_.emplace_back(line.name, line.hash);
    }
  }
  if (read.empty() && warning_count > 0)
    return fail(ErrorCode::kInvalid, ErrorSource::kOperator, read.warnings_.front());
  if (warning_count > kMaxWarnings)
    read.warnings_.push_back(std::to_string(warning_count - kMaxWarnings) + " more lines let no user log in");
  std::sort(read.users_.begin(), read.users_.end());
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

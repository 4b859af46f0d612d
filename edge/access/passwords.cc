#include "edge/access/passwords.h"

#include <crypt.h>

#include <algorithm>
#include <array>
#include <memory>

#include "lib/base/digest.h"
#include "lib/base/hash.h"
#include "lib/wire/json.h"

namespace meridian::edge {
namespace {

constexpr std::string_view kCryptDigits = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";
constexpr std::string_view kApacheMd5 = "$apr1$";
constexpr std::string_view kPlainSha1 = "{SHA}";

bool is_password_hash(const std::string& hash) {
  if (hash.starts_with(kApacheMd5)) return hash.size() > 28 && hash[hash.size() - 23] == '$';
  if (hash.starts_with(kPlainSha1))
    return from_base64(hash.substr(kPlainSha1.size())).value_or("").size() == 20;
  if (!hash.starts_with('$'))
    return hash.size() == 13 && hash.find_first_not_of(kCryptDigits) == std::string::npos;
  return crypt_checksalt(hash.c_str()) != CRYPT_SALT_INVALID && hash.size() - hash.rfind('$') > 22 &&
         (!hash.starts_with("$2") || hash.size() == 60);
}

// Computes FreeBSD's MD5 crypt with Apache's "$apr1$" prefix, which libcrypt does not support.
std::string apache_md5(const std::string& password, const std::string& salt) {
  const std::string mixed = md5(password + salt + password);
  std::string text = password + std::string(kApacheMd5) + salt;
  for (std::size_t i = 0; i < password.size(); ++i) text += mixed[i % mixed.size()];
  for (std::size_t bits = password.size(); bits != 0; bits >>= 1U)
    text += (bits & 1U) != 0 ? '\0' : password[0];
  std::string digest = md5(text);
  for (unsigned round = 0; round < 1000; ++round) {
    text = round % 2 != 0 ? password : digest;
    if (round % 3 != 0) text += salt;
    if (round % 7 != 0) text += password;
    digest = md5(text.append(round % 2 != 0 ? digest : password));
  }
  // The order in which the digest bytes are encoded, least significant bits first.
  constexpr std::array<std::size_t, 16> kOrder = {12, 6, 0, 13, 7, 1, 14, 8, 2, 15, 9, 3, 5, 10, 4, 11};
  std::string hash = std::string(kApacheMd5) + salt + "$";
  unsigned pending = 0;
  unsigned bits = 0;
  for (const std::size_t at : kOrder) {
    pending |= unsigned{static_cast<unsigned char>(digest[at])} << bits;
    for (bits += 8; bits >= 6; bits -= 6, pending >>= 6U) hash += kCryptDigits[pending & 63U];
  }
  return hash + kCryptDigits[pending];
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

bool verify_password(const std::string& hash, const std::string& password) {
  if (password.find('\0') != std::string::npos) return false;
  if (hash.starts_with(kPlainSha1))
    return equals_in_constant_time(hash, std::string(kPlainSha1) + to_base64(sha1(password)));
  if (hash.starts_with(kApacheMd5)) {
    const std::string salt = hash.substr(kApacheMd5.size(), hash.rfind('$') - kApacheMd5.size());
    return equals_in_constant_time(hash, apache_md5(password, salt));
  }
  const auto memory = std::make_unique<crypt_data>();
  const char* const made = crypt_rn(password.c_str(), hash.c_str(), memory.get(), sizeof(crypt_data));
  return made != nullptr && equals_in_constant_time(hash, made);
}

}  // namespace meridian::edge

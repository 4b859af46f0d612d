#include "edge/access/passwords.h"

#include <crypt.h>

#include <array>
#include <memory>

#include "lib/base/digest.h"
#include "lib/signing/password_file.h"

namespace meridian::edge {
namespace {

using signing::kApacheMd5Scheme;
using signing::kCryptDigits;
using signing::kPlaintextScheme;
using signing::kSaltedSha1Scheme;
using signing::kSha1DigestBytes;
using signing::kSha1Scheme;

// Computes FreeBSD's MD5 crypt with Apache's "$apr1$" prefix, which libcrypt does not support.
std::string apache_md5(const std::string& password, const std::string& salt) {
  const std::string mixed = md5(password + salt + password);
  std::string text = password + std::string(kApacheMd5Scheme) + salt;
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
  std::string hash = std::string(kApacheMd5Scheme) + salt + "$";
  unsigned pending = 0;
  unsigned bits = 0;
  for (const std::size_t at : kOrder) {
    pending |= unsigned{static_cast<unsigned char>(digest[at])} << bits;
    for (bits += 8; bits >= 6; bits -= 6, pending >>= 6U) hash += kCryptDigits[pending & 63U];
  }
  return hash + kCryptDigits[pending];
}

}  // namespace

bool verify_password(const std::string& hash, const std::string& password) {
  if (password.find('\0') != std::string::npos) return false;
  if (hash.starts_with(kSha1Scheme))
    return equals_in_constant_time(hash, std::string(kSha1Scheme) + to_base64(sha1(password)));
  if (hash.starts_with(kSaltedSha1Scheme)) {
    const std::string bytes = from_base64(hash.substr(kSaltedSha1Scheme.size())).value_or("");
    return bytes.size() >= kSha1DigestBytes &&
           equals_in_constant_time(bytes.substr(0, kSha1DigestBytes),
                                   sha1(password + bytes.substr(kSha1DigestBytes)));
  }
  // Comparing digests hides the password's length.
  if (hash.starts_with(kPlaintextScheme))
    return equals_in_constant_time(sha256(hash.substr(kPlaintextScheme.size())), sha256(password));
  if (hash.starts_with(kApacheMd5Scheme)) {
    const std::string salt = hash.substr(kApacheMd5Scheme.size(), hash.rfind('$') - kApacheMd5Scheme.size());
    return equals_in_constant_time(hash, apache_md5(password, salt));
  }
  const auto memory = std::make_unique<crypt_data>();
  const char* const made = crypt_rn(password.c_str(), hash.c_str(), memory.get(), sizeof(crypt_data));
  return made != nullptr && equals_in_constant_time(hash, made);
}

}  // namespace meridian::edge

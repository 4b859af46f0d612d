#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "lib/base/aead.h"
#include "lib/base/result.h"

namespace meridian::ssd {

// The SSD tier's encryption keys, loaded from a file of lines "<id> <64 hex digits>" with ids 1 to 255. The
// first key encrypts new segments; the others only decrypt older segments. To rotate keys, add a new first
// line, and remove an old line once no segment uses its key. Immutable and thread-safe.
class Keyring {
 public:
  Keyring() = default;  // an empty keyring disables encryption
  [[nodiscard]] static Result<Keyring> load(const std::string& path);
  [[nodiscard]] static Result<Keyring> parse(std::string_view text, const std::string& name);

  // Returns the id of the key for new segments, or 0 if they are not encrypted.
  std::uint8_t current_key_id() const { return current_; }
  bool has_key_id(std::uint8_t id) const { return id == 0 || keys_.contains(id); }
  // Returns the cipher for one segment of one file. Each new segment has a new salt, so segments never share
  // a key, and the offset suffices as a nonce.
  Aes256Gcm segment_cipher(std::uint8_t id, std::uint64_t identity, std::uint64_t generation,
                           std::uint64_t salt) const;

 private:
  std::uint8_t current_ = 0;
  std::map<std::uint8_t, Aes256Gcm::Key> keys_;
};

}  // namespace meridian::ssd

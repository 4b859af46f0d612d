#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "edge/tiers/object.h"
#include "lib/base/bytes.h"

// The format of an object in memcached. Pure functions without sockets. A value that is not exactly what an
// edge has written for this key is rejected, and counts as a miss.
namespace meridian::memcached {

// An object's name on the wire: "mrd1:" and 128 bits of hash in hex. The digit is the version of the format,
// so that edges of two versions beside each other never read each other's values. Two keys may share a name:
// the value holds the whole key.
class WireKey {
 public:
  static constexpr std::size_t kBytes = 5 + 32;
  explicit WireKey(std::string_view key);
  std::string_view view() const { return {text_.data(), text_.size()}; }

 private:
  std::array<char, kBytes> text_;
};

// A value as the pieces that are written one after the other.
struct EncodedValue {
  std::string front;  // fixed part, key, head
  SharedBytes body;
  std::array<char, 8> checksum;  // over all that is before it
  std::size_t size() const { return front.size() + body.size + checksum.size(); }
};
// The size of a value without key, head and body.
inline constexpr std::size_t kFixedBytes = 58 + 8;
// Key, head and body together: what `max_object` bounds.
std::uint64_t content_bytes(const Object& object);
EncodedValue encode(const Object& object);

enum class RejectReason : std::uint8_t {
  kNone,
  kGarbage,   // written by another program or version, truncated, or with inconsistent lengths
  kChecksum,  // damaged
  kOtherKey,  // complete, but for another key
  kTooLarge,  // longer than any value that an edge writes (found by ReplyReader)
};
inline constexpr std::size_t kRejects = 5;
std::string_view name_of(RejectReason reject);

struct DecodeResult {
  Ref<Object> object;
  RejectReason reject = RejectReason::kNone;
};
// A large body stays in the memory that `value` shares; a small one is copied.
DecodeResult decode(const SharedBytes& value, std::string_view key);

// How many seconds memcached may keep the object: the rest of its lifetime, of the longer stale window, and
// of `keep_stale_s` after these, when it can still be revalidated instead of fetched. 0: nothing is left. At
// most 30 days, because memcached interprets larger numbers as a date.
std::uint32_t memcached_ttl_s(const ObjectMeta& meta, std::int64_t now_s, std::uint32_t keep_stale_s);
inline constexpr std::uint32_t kMaxTtlS = 30 * 86'400;

}  // namespace meridian::memcached

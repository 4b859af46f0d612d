#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "edge/tiers/object.h"
#include "lib/base/bytes.h"

// Serialization of cache objects for memcached, without I/O. A value that is not exactly what an edge wrote
// for this key is rejected and counts as a miss.
namespace meridian::memcached {

// The memcached key of an object: "mrd1:" and a 128-bit hash in hex. The digit is the format version, so that
// edges of different versions never read each other's values. Collisions are safe, because the value contains
// the full cache key.
class MemcachedKey {
 public:
  static constexpr std::size_t kBytes = 5 + 32;
  explicit MemcachedKey(std::string_view key);
  std::string_view view() const { return {text_.data(), text_.size()}; }

 private:
  std::array<char, kBytes> text_;
};

// A serialized memcached value, as three pieces to be written in order.
struct EncodedValue {
  std::string front;  // fixed-size header, cache key and response head
  SharedBytes body;
  std::array<char, 8> checksum;  // checksum of `front` and `body`
  std::size_t size() const { return front.size() + body.size + checksum.size(); }
};
// Fixed overhead of an encoded memcached value: its header and checksum.
inline constexpr std::size_t kFixedBytes = 58 + 8;
// Returns the combined size of key, head and body, which `max_object` limits.
std::uint64_t object_content_bytes(const Object& object);
EncodedValue encode_object(const Object& object);

enum class RejectReason : std::uint8_t {
  kNone,
  kGarbage,   // written by another program or version, truncated, or with inconsistent lengths
  kChecksum,  // the checksum does not match
  kOtherKey,  // the value is intact, but belongs to another cache key
  kTooLarge,  // longer than any value that an edge writes (found by ReplyReader)
};
inline constexpr std::size_t kRejectReasonCount = 5;
std::string_view name_of(RejectReason reject);

struct ObjectDecodeResult {
  Ref<Object> object;
  RejectReason reject = RejectReason::kNone;
};
// Validates and deserializes a memcached value. A large body shares the memory of `value`; a small one is
// copied.
ObjectDecodeResult decode_object(const SharedBytes& value, std::string_view key);

// Returns the memcached TTL in seconds: the remaining freshness lifetime, plus the longer stale window, plus
// `keep_stale_s` for revalidation. Returns 0 if that has passed. Capped at 30 days, because memcached
// interprets larger numbers as timestamps.
std::uint32_t memcached_ttl_s(const ObjectMeta& meta, std::int64_t now_s, std::uint32_t keep_stale_s);
inline constexpr std::uint32_t kMaxTtlS = 30 * 86'400;

}  // namespace meridian::memcached

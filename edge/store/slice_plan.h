#pragma once

#include <cstdint>
#include <string>

#include "lib/http/message.h"
#include "lib/http/range.h"

// A large body that is requested by ranges is fetched and stored in aligned slices
// (docs/internals/storage.md). These pure functions compute slice boundaries, decide which bodies may be
// sliced, and classify responses to slice requests.
namespace meridian::edge {

// Bytes [begin, end) of a body.
struct ByteSpan {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
  std::uint64_t size() const { return end - begin; }
  bool operator==(const ByteSpan&) const = default;
};

// Divides a body into slices of equal size; the last slice may be shorter.
class SliceGrid {
 public:
  // `slice_bytes` is rounded up to a multiple of `unit_bytes`, the disk's chunk size. Neither may be 0.
  SliceGrid(std::uint64_t length, std::uint64_t slice_bytes, std::uint64_t unit_bytes);
  std::uint64_t slice_bytes() const { return slice_bytes_; }
  // Returns the slice that contains offset `at`, which must be less than the body length.
  ByteSpan slice_containing(std::uint64_t at) const;
  // Returns true if `part` fully contains at least one slice.
  bool has_whole_slice(const ByteSpan& part) const;
  // Returns the number of slices that overlap `wanted`.
  std::uint64_t count_overlapping_slices(const ByteSpan& wanted) const;

 private:
  std::uint64_t length_;
  std::uint64_t slice_bytes_;
};

// Bodies with a larger declared length are not sliced: the storage formats cannot represent such offsets.
inline constexpr std::uint64_t kMaxSlicedBytes = std::uint64_t{1} << 44U;

// Returns a strong validator, which proves that two ranges belong to the same representation (RFC 9110
// section 13.1.5). That is the first of:
// - the ETag, if it is strong,
// - Last-Modified, if there is no ETag and the date is strong (section 8.8.2.2),
// - "".
// `received_s` stands in for a missing Date header (section 6.6.1).
std::string_view strong_validator(const http::FieldList& fields, std::int64_t received_s);

// Classification of the origin's response to a slice request.
enum class SliceResponseKind : std::uint8_t {
  kGood,       // a 206 with the requested bytes, from the same version as the cached response
  kChanged,    // the representation changed or no longer exists: all stored slices are invalid
  kNotSliced,  // the origin did not send the requested range, or sent no strong validator
  kFailed,     // the origin failed or refused the request; stored slices stay valid
};
// Classifies the response to a slice request. `stored` holds the cached response's headers; `length` is the
// size of the whole body.
SliceResponseKind classify_slice_response(const http::ResponseHead& answer, const ByteSpan& requested,
                                          const http::FieldList& stored, std::uint64_t length,
                                          std::int64_t received_s);

// Appends the Range and If-Range headers of a slice request. If the representation has changed, If-Range
// yields a 200, whose body is not read. If-Match is not used: only the origin evaluates it, so the request
// would bypass every intermediate cache.
void append_slice_request_headers(const ByteSpan& requested, std::string_view validator, std::string& block);

// Builds the RAM cache key for a slice of the object at `key`. `fill_id` is unique per fill, so slices of
// different versions are never mixed.
void make_slice_key(std::string_view key, std::uint64_t fill_id, std::uint64_t begin, std::string& to);
// The parts of a slice's key. parse_slice_key() returns false if the text is not such a key.
struct SliceKey {
  std::string_view object;
  std::uint64_t fill_id = 0;
  std::uint64_t begin = 0;
};
bool parse_slice_key(std::string_view text, SliceKey& to);

}  // namespace meridian::edge

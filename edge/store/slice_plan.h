#pragma once

#include <cstdint>
#include <string>

#include "lib/http/caching/range.h"
#include "lib/http/message.h"
#include "lib/representation/representation.h"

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

// Classification of the origin's response to a slice request.
enum class SliceResponseKind : std::uint8_t {
  kGood,       // a 206 with the requested bytes, from the same version as the cached response
  kChanged,    // the representation changed or no longer exists: all stored slices are invalid
  kNotSliced,  // the origin did not send the requested range, or sent no strong validator
  kFailed,     // the origin failed or refused the request; stored slices stay valid
};
// The error of a slice fetch that has got the whole body.
inline constexpr const char* kRangeIgnoredError =
    "the origin does not answer range requests for this content";
// Classifies the response to a request for a slice of `stored`. `body_bytes` is its declared length.
SliceResponseKind classify_slice_response(const http::ResponseHead& answer,
                                          std::optional<std::uint64_t> body_bytes, const ByteSpan& requested,
                                          const representation::Representation& stored,
                                          std::int64_t received_s);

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

#pragma once

#include <cstdint>
#include <string>

#include "lib/http/message.h"
#include "lib/http/range.h"

// Slices: the edge fetches a large body that is requested by ranges in aligned pieces, and stores each piece
// by itself (docs/tiers.md). These pure functions say where the slices lie, which bodies may be sliced, and
// what an answer to the request for a slice means.
namespace meridian::edge {

// Bytes [begin, end) of a body.
struct ByteSpan {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
  std::uint64_t size() const { return end - begin; }
  bool operator==(const ByteSpan&) const = default;
};

// A body cut into slices of one size; the last one ends with the body.
class SliceGrid {
 public:
  // `slice_bytes` is rounded up to whole units, which are what the disk keeps. Neither is 0.
  SliceGrid(std::uint64_t length, std::uint64_t slice_bytes, std::uint64_t unit_bytes);
  std::uint64_t slice_bytes() const { return slice_bytes_; }
  // The slice that the byte lies in; `at` is less than the length.
  ByteSpan slice_containing(std::uint64_t at) const;
  // Whether a slice lies in `part` as a whole.
  bool has_whole_slice(const ByteSpan& part) const;
  // How many slices bytes of `wanted` lie in.
  std::uint64_t count_overlapping(const ByteSpan& wanted) const;

 private:
  std::uint64_t length_;
  std::uint64_t slice_bytes_;
};

// A body that is announced as longer than this is not sliced: the stored formats cannot represent such
// offsets.
inline constexpr std::uint64_t kMaxSlicedBytes = std::uint64_t{1} << 44U;

// The validator by which parts of one representation are known to belong together (RFC 9110 section 13.1.5):
// the strong entity tag, else Last-Modified where that is strong by section 8.8.2.2. "" when there is none.
// `received_s` stands in for a Date that the origin did not send (section 6.6.1).
std::string_view strong_validator(const http::FieldList& fields, std::int64_t received_s);

// The meaning of the origin's answer to the request for a slice.
enum class SliceResponseKind : std::uint8_t {
  kGood,       // a 206 with the bytes that were asked for, of the same representation
  kChanged,    // the representation has changed or is gone: all stored slices are invalid
  kNotSliced,  // the origin sends something other than the range, or does not identify the representation
  kFailed,     // nothing is said of the representation: the origin failed, or refused this request
};
// `stored`: the head that the slices belong to. `length`: of the whole body.
SliceResponseKind classify_slice_response(const http::ResponseHead& answer, const ByteSpan& requested,
                                          const http::FieldList& stored, std::uint64_t length,
                                          std::int64_t received_s);

// The fields of the request for a slice. If-Range, not If-Match: when the representation has changed the
// origin says so by a 200 whose body is not read, where If-Match would bypass every cache on the way.
void append_slice_request(const ByteSpan& requested, std::string_view validator, std::string& block);

// The key under which RAM keeps a slice of the object with this key. `fill_id` tells one filling of the key
// from every other one, so slices of two versions are never mistaken for one another.
void slice_key(std::string_view key, std::uint64_t fill_id, std::uint64_t begin, std::string& to);
// The parts of a slice's key. parse_slice_key() returns false if the text is not such a key.
struct SliceKey {
  std::string_view object;
  std::uint64_t fill_id = 0;
  std::uint64_t begin = 0;
};
bool parse_slice_key(std::string_view text, SliceKey& to);

}  // namespace meridian::edge

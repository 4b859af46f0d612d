#include "edge/store/slice_plan.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <optional>

#include "lib/base/check.h"
#include "lib/http/conditional.h"
#include "lib/http/date.h"
#include "lib/http/etag.h"

namespace meridian::edge {

SliceGrid::SliceGrid(std::uint64_t length, std::uint64_t slice_bytes, std::uint64_t unit_bytes)
    : length_(length), slice_bytes_((slice_bytes + unit_bytes - 1) / unit_bytes * unit_bytes) {
  CHECK(slice_bytes_ > 0);
}

ByteSpan SliceGrid::slice_containing(std::uint64_t at) const {
  DCHECK(at < length_);
  const std::uint64_t begin = at - at % slice_bytes_;
  return {begin, std::min(begin + slice_bytes_, length_)};
}

bool SliceGrid::has_whole_slice(const ByteSpan& part) const {
  const std::uint64_t first = (part.begin + slice_bytes_ - 1) / slice_bytes_ * slice_bytes_;
  return first < part.end && std::min(first + slice_bytes_, length_) <= part.end;
}

std::uint64_t SliceGrid::count_overlapping_slices(const ByteSpan& wanted) const {
  if (wanted.size() == 0) return 0;
  return (wanted.end - 1) / slice_bytes_ - wanted.begin / slice_bytes_ + 1;
}

std::string_view strong_validator(const http::FieldList& fields, std::int64_t received_s) {
  const http::Validators validators = http::response_validators(200, fields);
  if (!validators.etag.empty()) {
    // With a weak entity tag, Last-Modified is not treated as a strong validator either.
    const std::optional<http::EntityTag> tag = http::parse_etag(validators.etag);
    return tag && !tag->weak ? validators.etag : std::string_view();
  }
  // Do not use Last-Modified for a response that an edge compressed: all encoded variants share that date but
  // differ in their bytes. See edge/encodings/variant_headers.h.
  if (fields.has(http::FieldId::kContentEncoding) && fields.value(http::FieldId::kAcceptRanges) == "none")
    return {};
  const std::optional<std::int64_t> modified = http::parse_http_date(validators.last_modified, 0);
  const std::optional<std::int64_t> made = fields.has(http::FieldId::kDate)
                                               ? http::parse_http_date(validators.date, 0)
                                               : std::optional(received_s);
  return modified && made && *modified < *made ? validators.last_modified : std::string_view();
}

namespace {

bool is_missing_status(int status) { return status == 404 || status == 410 || status == 416; }

}  // namespace

SliceResponseKind classify_slice_response(const http::ResponseHead& answer, const ByteSpan& requested,
                                          const http::FieldList& stored, std::uint64_t length,
                                          std::int64_t received_s) {
  const http::FieldList& fields = answer.fields;
  if (is_missing_status(answer.status)) return SliceResponseKind::kChanged;
  if (answer.status == 200) {
    // A 200 has two possible causes. If the validator is unchanged, the origin does not support ranges.
    // Otherwise If-Range failed, because the representation changed.
    return strong_validator(fields, received_s) == strong_validator(stored, received_s)
               ? SliceResponseKind::kNotSliced
               : SliceResponseKind::kChanged;
  }
  if (answer.status != 206) return SliceResponseKind::kFailed;
  const auto range = fields.count(http::FieldId::kContentRange) == 1
                         ? http::parse_content_range(fields.value(http::FieldId::kContentRange))
                         : std::nullopt;
  if (!range || !range->has_range || !range->complete_length) return SliceResponseKind::kNotSliced;
  if (*range->complete_length != length) return SliceResponseKind::kChanged;
  const std::string_view validator = strong_validator(fields, received_s);
  if (validator.empty()) return SliceResponseKind::kNotSliced;
  if (validator != strong_validator(stored, received_s)) return SliceResponseKind::kChanged;
  const bool as_asked = range->range.first == requested.begin && range->range.last + 1 == requested.end;
  return as_asked ? SliceResponseKind::kGood : SliceResponseKind::kNotSliced;
}

void append_slice_request_headers(const ByteSpan& requested, std::string_view validator, std::string& block) {
  block.append("Range: bytes=").append(std::to_string(requested.begin)).append("-");
  block.append(std::to_string(requested.end - 1)).append("\r\n");
  http::append_field(block, "If-Range", validator);
}

namespace {

// A slice's cache key consists of its object's key, this separator, the fill id and the offset. The two line
// feeds prevent collisions with other keys: a primary key has no line feed, and a Vary variant's key never
// has an empty header name.
constexpr std::string_view kSliceKeySeparator = "\n\nslice ";
constexpr int kHex = 16;

}  // namespace

void make_slice_key(std::string_view key, std::uint64_t fill_id, std::uint64_t begin, std::string& to) {
  std::array<char, 40> numbers;
  char* end = std::to_chars(numbers.data(), numbers.data() + 16, fill_id, kHex).ptr;
  *end++ = ' ';
  end = std::to_chars(end, numbers.data() + numbers.size(), begin).ptr;
  to.assign(key).append(kSliceKeySeparator).append(numbers.data(), end);
}

bool parse_slice_key(std::string_view text, SliceKey& to) {
  const std::size_t mark = text.rfind(kSliceKeySeparator);
  if (mark == std::string_view::npos) return false;
  to.object = text.substr(0, mark);
  const char* at = text.data() + mark + kSliceKeySeparator.size();
  const char* const end = text.data() + text.size();
  const auto id = std::from_chars(at, end, to.fill_id, kHex);
  if (id.ec != std::errc() || id.ptr == end || *id.ptr != ' ') return false;
  const auto begin = std::from_chars(id.ptr + 1, end, to.begin);
  return begin.ec == std::errc() && begin.ptr == end;
}

}  // namespace meridian::edge

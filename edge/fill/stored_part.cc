#include "edge/fill/stored_part.h"

#include <algorithm>
#include <utility>

#include "edge/store/stored_head.h"
#include "lib/http/merge.h"

namespace meridian::edge {

namespace {

// Appends to `to` the bytes of the partial response `stored` that lie in [begin, end). `stored` starts at
// `at`. All three are offsets in the full body.
void append_bytes(const Object& stored, std::uint64_t at, std::uint64_t begin, std::uint64_t end,
                  std::vector<SharedBytes>& to) {
  for (std::size_t i = 0; i < stored.body_piece_count(); ++i) {
    const SharedBytes piece = stored.body_piece(i);
    const std::uint64_t from = std::max(begin, at);
    const std::uint64_t until = std::min(end, at + piece.size);
    if (from < until)
      to.push_back(
          piece.subrange(static_cast<std::size_t>(from - at), static_cast<std::size_t>(until - from)));
    at += piece.size;
  }
}

}  // namespace

bool merge_partial_bodies(const Object& old, const http::FieldList& fields, std::uint64_t max_bytes,
                          PartialBody& part) {
  http::FieldList old_fields;
  http::parse_header_block(stored_header_lines(old.head()), old_fields);
  const auto was = http::parse_content_range(old_fields.value(http::FieldId::kContentRange));
  if (!was || !http::can_combine_partial_responses(fields, old_fields)) return false;
  http::ByteRange& now = part.range.range;
  const bool touch = was->range.first <= now.last + 1 && now.first <= was->range.last + 1;
  const std::uint64_t first = std::min(now.first, was->range.first);
  const std::uint64_t last = std::max(now.last, was->range.last);
  if (!touch || last - first > max_bytes) return false;
  std::vector<SharedBytes> joined;
  append_bytes(old, was->range.first, was->range.first, now.first, joined);
  joined.insert(joined.end(), part.body.begin(), part.body.end());
  append_bytes(old, was->range.first, now.last + 1, was->range.last + 1, joined);
  part.body = std::move(joined);
  now = {first, last};
  return true;
}

}  // namespace meridian::edge

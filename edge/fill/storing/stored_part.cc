#include "edge/fill/storing/stored_part.h"

#include <algorithm>
#include <utility>

#include "edge/store/stored_fields.h"
#include "edge/store/stored_head.h"
#include "edge/store/stored_object.h"
#include "lib/http/caching/merge.h"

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

bool is_concurrent_compressed_copy(const Object& stored, const representation::Representation& ranges,
                                   std::int64_t received_s) {
  if (stored.meta().status != 200 || (stored.meta().flags & kObjectVaryIndex) != 0 ||
      stored.meta().response_time_s + 1 < received_s)
    return false;
  const representation::Representation held = StoredFields(stored, {}).representation();
  return !held.coding.empty() && ranges.coding.empty() &&
         compare(held, ranges) == representation::Sameness::kSameContent;
}

bool merge_partial_bodies(const Object& old, const http::FieldList& fields, std::uint64_t max_bytes,
                          PartialBody& part) {
  const representation::Representation held = StoredFields(old, {}).representation();
  const std::optional<http::ByteRange> was = held.part;
  if (!was || compare(held, {206, fields, part.range.range.size(), old.meta().response_time_s}) !=
                  representation::Sameness::kSameBytes)
    return false;
  http::ByteRange& now = part.range.range;
  const bool touch = was->first <= now.last + 1 && now.first <= was->last + 1;
  const std::uint64_t first = std::min(now.first, was->first);
  const std::uint64_t last = std::max(now.last, was->last);
  if (!touch || last - first > max_bytes) return false;
  std::vector<SharedBytes> joined;
  append_bytes(old, was->first, was->first, now.first, joined);
  joined.insert(joined.end(), part.body.begin(), part.body.end());
  append_bytes(old, was->first, now.last + 1, was->last + 1, joined);
  part.body = std::move(joined);
  now = {first, last};
  return true;
}

}  // namespace meridian::edge

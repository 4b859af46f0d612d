#include "edge/body/body_identity.h"

#include <algorithm>

#include "edge/encodings/variant_headers.h"
#include "edge/store/slice_plan.h"
#include "edge/store/stored_head.h"
#include "edge/store/stored_object.h"
#include "lib/base/hash.h"
#include "lib/http/range.h"

namespace meridian::edge {
namespace {

std::string describe_representation(const http::FieldList& fields) {
  std::string text;
  for (const http::FieldId id : {http::FieldId::kEtag, http::FieldId::kLastModified,
                                 http::FieldId::kContentType, http::FieldId::kContentEncoding})
    text.append(fields.value(id)).push_back('\n');
  return text;
}

PrefixDigest compute_prefix_digest(const Object& object, std::uint64_t bytes) {
  IncrementalHash hash;
  std::uint64_t hashed = 0;
  for (std::size_t i = 0; i < object.body_piece_count() && hashed < bytes; ++i) {
    const SharedBytes piece = object.body_piece(i);
    const std::string_view part = piece.view().substr(0, bytes - hashed);
    hash.add(part);
    hashed += part.size();
  }
  return {hashed, hash.value()};
}

}  // namespace

std::optional<BodyIdentity> BodyIdentity::from_response(int status, std::string_view block,
                                                        std::optional<std::uint64_t> length,
                                                        std::int64_t now_s) {
  http::FieldList fields;
  http::parse_header_block(block, fields);
  BodyIdentity identity;
  identity.status_ = status;
  identity.is_encoded_ = has_content_encoding(fields);
  identity.validator_ = strong_validator(fields, now_s);
  identity.description_ = describe_representation(fields);
  identity.length_ = identity.range_length_ = length;
  if (status != 206) return identity;
  const auto range = http::parse_content_range(fields.value(http::FieldId::kContentRange));
  if (!range || !range->has_range || !range->complete_length || identity.validator_.empty())
    return std::nullopt;
  identity.status_ = 200;
  identity.length_ = range->complete_length;
  identity.range_offset_ = range->range.first;
  identity.range_length_ = range->range.size();
  return identity;
}

std::optional<BodyIdentity> BodyIdentity::from_response(const FillHead& head, std::int64_t now_s) {
  return from_response(head.status, head.block, head.length, now_s);
}

std::optional<BodyIdentity> BodyIdentity::from_response(const Object& object, std::string_view via_name,
                                                        std::int64_t now_s) {
  std::string text;
  std::optional<BodyIdentity> identity = from_response(
      object.meta().status, restore_full_head(object, via_name, text), object.body_size(), now_s);
  if (identity) identity->add_prefix_digest(object, object.body_size());
  return identity;
}

void BodyIdentity::add_digest(const PrefixDigest& digest) {
  const auto at = std::lower_bound(digests_.begin(), digests_.end(), digest);
  if (at == digests_.end() || *at != digest) digests_.insert(at, digest);
}

void BodyIdentity::add_prefix_digest(const Object& object, std::uint64_t bytes) {
  if (validator_.empty()) add_digest(compute_prefix_digest(object, bytes));
}

bool BodyIdentity::has_matching_headers(const http::FieldList& fields, std::int64_t now_s) const {
  if (!validator_.empty()) return strong_validator(fields, now_s) == validator_;
  return !digests_.empty() && describe_representation(fields) == description_;
}

bool BodyIdentity::matches_cached_object(const Object& object, std::string_view via_name,
                                         std::int64_t now_s) const {
  if (is_stored_compressed(object.meta()) || object.meta().status != status_ ||
      object.body_size() != length_.value_or(object.body_size()))
    return false;
  std::string text;
  http::FieldList fields;
  http::parse_header_block(restore_full_head(object, via_name, text), fields);
  if (!has_matching_headers(fields, now_s)) return false;
  if (!validator_.empty()) return true;
  return object.detached_body() == nullptr &&
         std::all_of(digests_.begin(), digests_.end(), [&](const PrefixDigest& digest) {
           return compute_prefix_digest(object, digest.bytes) == digest;
         });
}

std::optional<std::uint64_t> BodyIdentity::refetched_body_start_offset(const FillHead& head,
                                                                       std::uint64_t offset,
                                                                       std::int64_t now_s) const {
  http::FieldList fields;
  http::parse_header_block(head.block, fields);
  if (!has_matching_headers(fields, now_s)) return std::nullopt;
  if (head.status == 206) {
    const auto range = http::parse_content_range(fields.value(http::FieldId::kContentRange));
    const bool is_rest = allows_ranges() && range && range->has_range && range->complete_length &&
                         range->range.first == offset && range->range.last + 1 == *range->complete_length &&
                         *range->complete_length == length_.value_or(*range->complete_length);
    return is_rest ? std::optional(offset) : std::nullopt;
  }
  if (head.status != status_ || (length_ && head.length && *length_ != *head.length)) return std::nullopt;
  // Reject a refetched body without a declared length if the digests cover only the start of the original.
  // The new body could start the same but be longer, and would be silently cut to the original length.
  if (validator_.empty() && length_ && !head.length && digests_.back().bytes < *length_) return std::nullopt;
  return 0;
}

}  // namespace meridian::edge

#include "edge/encodings/stored_variants.h"

#include <utility>

#include "edge/store/purge_check.h"
#include "edge/store/stored_head.h"
#include "lib/base/hash.h"

namespace meridian::edge {
namespace {

// Compression must save at least this fraction of the body (20 means 1/20), or the body is stored
// uncompressed.
constexpr std::size_t kMinSavingDivisor = 20;

std::vector<SharedBytes> pieces_of(const Object& object) {
  std::vector<SharedBytes> pieces;
  pieces.reserve(object.body_piece_count());
  for (std::size_t i = 0; i < object.body_piece_count(); ++i) pieces.push_back(object.body_piece(i));
  return pieces;
}

}  // namespace

// The variant's key starts with the response's key and a line feed, because purges match the text before the
// first line feed.
void write_variant_cache_key(const Object& response, const coding::Digest& body, const EncodedVariantId& name,
                             std::string& to) {
  to.assign(response.key()).append("\n\nform ").append(coding::coding_name(name.coding));
  to.append(body.data(), body.size());
  if (name.coding == coding::Coding::kDelta) to.append(name.dictionary.data(), name.dictionary.size());
}

Ref<const Object> EncodedVariantBuilder::create_variant(const VariantEncodingJob& job) {
  const std::optional<BodyEncodingInfo> known = body_encoding_info(*job.response);
  // Before a dictionary-compressed variant (a delta), create a brotli variant if the response has no
  // BodyEncodingInfo yet. The first compression adds that info, and requests need it to find the delta.
  if (!known && job.variant_id.coding == coding::Coding::kDelta)
    create_variant({job.response, {coding::Coding::kBrotli}});
  std::optional<std::string> plain;
  if (!known) plain = decoded_body(*job.response);
  if (!known && !plain) return {};
  BodyEncodingInfo encoding_info = known ? *known : BodyEncodingInfo{coding::sha256_digest(*plain)};
  if (const Ref<const Object> found = find_existing_variant(job, encoding_info.digest))
    return store_variant(job, body_encoding_info(*found).value_or(encoding_info), pieces_of(*found));

  if (!plain) plain = decoded_body(*job.response);
  if (!plain) return {};
  const std::optional<std::string> coded = encode(job, *plain);
  if (!coded) return {};
  count_(job.variant_id.coding, job.effort);
  const bool stays_plain = !known && coded->size() > plain->size() - plain->size() / kMinSavingDivisor;
  encoding_info.plain_bytes = static_cast<std::uint32_t>(plain->size());
  encoding_info.coding = stays_plain ? coding::Coding::kPlain : job.variant_id.coding;
  encoding_info.effort = job.effort;
  encoding_info.stored_hash = hash_bytes(stays_plain ? *plain : *coded);
  return store_variant(job, encoding_info,
                       stays_plain ? pieces_of(*job.response) : copy_to_body_buffers(*coded));
}

std::optional<std::string> EncodedVariantBuilder::decoded_body(const Object& response) {
  std::string held;
  held.reserve(response.body_size());
  for (std::size_t i = 0; i < response.body_piece_count(); ++i) held.append(response.body_piece(i).view());
  const std::optional<BodyEncodingInfo> encoding_info = body_encoding_info(response);
  if (!encoding_info || encoding_info->coding == coding::Coding::kPlain) return held;
  std::optional<std::string> plain = coder_.decode(encoding_info->coding, held, encoding_info->plain_bytes);
  return plain && coding::sha256_digest(*plain) == encoding_info->digest ? std::move(plain) : std::nullopt;
}

std::optional<std::string> EncodedVariantBuilder::encode(const VariantEncodingJob& job,
                                                         const std::string& plain) {
  if (job.variant_id.coding == coding::Coding::kPlain) return plain;
  if (job.variant_id.coding != coding::Coding::kDelta)
    return coder_.encode(job.variant_id.coding, job.effort, plain);
  const std::optional<std::string> dictionary = decoded_body(*job.dictionary_source);
  if (!dictionary || coding::sha256_digest(*dictionary) != job.variant_id.dictionary) return std::nullopt;
  return coder_.encode_delta(job.effort, plain, *dictionary);
}

// Returns the requested variant if it is already in RAM. Another job may have created it since this job was
// submitted.
Ref<const Object> EncodedVariantBuilder::find_existing_variant(const VariantEncodingJob& job,
                                                               const coding::Digest& body) {
  const auto is_it = [&](const Ref<const Object>& object) {
    const std::optional<BodyEncodingInfo> encoding_info = object ? body_encoding_info(*object) : std::nullopt;
    return encoding_info && encoding_info->digest == body && encoding_info->coding == job.variant_id.coding &&
           encoding_info->effort >= job.effort && object->detached_body() == nullptr;
  };
  const Object& response = *job.response;
  if (!ram_.contains_same_object(response)) {
    if (Ref<const Object> now = ram_.find(response.key_hash(), response.key()); is_it(now)) return now;
  }
  std::string key;
  write_variant_cache_key(response, body, job.variant_id, key);
  const std::uint64_t hash = hash_cache_key(key);
  Ref<const Object> variant = ram_.has_key(hash, key) ? ram_.find(hash, key) : Ref<const Object>();
  return is_it(variant) ? variant : Ref<const Object>();
}

// Stores an encoded variant in RAM. The first compressed variant becomes the cached response's own body;
// other variants become separate objects. The body is swapped only if the cache still holds this exact
// response, so that a concurrent purge, 304 or newer response is not undone.
Ref<const Object> EncodedVariantBuilder::store_variant(const VariantEncodingJob& job,
                                                       const BodyEncodingInfo& encoding_info,
                                                       std::vector<SharedBytes> body) {
  const Object& response = *job.response;
  const std::optional<BodyEncodingInfo> known = body_encoding_info(response);
  std::string key;
  write_variant_cache_key(response, encoding_info.digest, {encoding_info.coding, job.variant_id.dictionary},
                          key);
  ObjectMeta meta = response.meta();
  std::string head(response.head());
  set_body_encoding_info(encoding_info, head, meta);
  if (job.variant_id.coding != coding::Coding::kDelta && (!known || known->coding == encoding_info.coding)) {
    Ref<Object> packed = Object::from_fetched_body(response.key(), meta, head, body);
    if (packed && response.is_peer_replica()) packed->mark_as_peer_replica();
    if (ram_.replace(response, packed)) {
      ram_.remove(key);
      return packed;
    }
    // The cached response was replaced during encoding. Check whether its replacement already holds this
    // variant.
    const Ref<const Object> now = ram_.find(response.key_hash(), response.key());
    const std::optional<BodyEncodingInfo> its = now ? body_encoding_info(*now) : std::nullopt;
    if (encoding_info.coding != job.variant_id.coding ||
        (its && its->stored_hash == encoding_info.stored_hash))
      return packed;
  }
  // Store the variant as a separate object. It is only a body, not a response, so it has no status code. It
  // inherits the response's purge metadata, so that purges free it too.
  ObjectMeta own;
  own.fill_seq = meta.fill_seq;
  own.site = meta.site;
  EdgeOnlyFields tags = parse_edge_only_fields(response).copy();
  tags.lines.clear();
  head.clear();
  append_edge_only_fields(tags, head);
  set_body_encoding_info(encoding_info, head, own);
  Ref<Object> variant = Object::from_fetched_body(key, own, head, body);
  if (!variant) return variant;
  // Set the hot-copy flag, which keeps the variant out of SSD and memcached. Recreating the variant is
  // cheaper than storing it there.
  variant->mark_as_peer_replica();
  ram_.put_if(variant, [&] {
    // Store the variant only if the response was not purged during encoding. The purge status is kUnknown if
    // the index lacks some purges. In that case, require that the response is still cached.
    const PurgeStatus verdict = check_purges(purges_, response).status;
    return verdict != PurgeStatus::kHardPurged &&
           (verdict != PurgeStatus::kUnknown || ram_.contains_same_object(response));
  });
  return variant;
}

std::vector<SharedBytes> EncodedVariantBuilder::copy_to_body_buffers(std::string_view bytes) const {
  SharedBytes rest = SharedBytes::copy_of(bytes);
  if (!pages_ || bytes.size() <= Object::kInlineBody) return {rest};
  std::vector<SharedBytes> body;
  PageWriter writer(pages_, bytes.size());
  while (rest.size > 0) body.push_back(writer.move_prefix_to_file(rest));
  return body;
}

}  // namespace meridian::edge

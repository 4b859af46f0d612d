#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "edge/purge/purge_index.h"
#include "edge/store/body_encoding_info.h"
#include "edge/tiers/ram_tier.h"
#include "lib/base/page_file.h"
#include "lib/coding/body_codec.h"

// The encoded variants of a cached response: identity, gzip, brotli, zstd, and deltas.
//
// The response object holds one variant as its body: at first the uncompressed one, and later the first
// compressed one. Only this body moves through all cache tiers. Every other variant can be derived from it.
//
// The other variants are separate objects in RAM, and are evicted independently. Their keys contain the
// SHA-256 of the uncompressed body, which only the response object records. So a variant can be found only
// through an unpurged response with the same content.
namespace meridian::edge {

// Identifies one encoded variant of a body.
struct EncodedVariantId {
  coding::Coding coding = coding::Coding::kPlain;
  coding::Digest dictionary = {};  // digest of a delta's dictionary; all zero for other codings
  bool operator==(const EncodedVariantId&) const = default;
};

// Writes the cache key of a variant that is stored separately from the response. `body` is the digest in the
// response's BodyEncodingInfo.
void write_variant_cache_key(const Object& response, const coding::Digest& body, const EncodedVariantId& name,
                             std::string& to);

struct VariantEncodingJob {
  Ref<const Object> response;  // the cached response; its whole body must be in memory
  EncodedVariantId variant_id;
  coding::CompressionEffort effort = coding::CompressionEffort::kFast;
  // For dictionary compression (Coding::kDelta): the cached response whose body should be the dictionary. The
  // job verifies that by its digest.
  Ref<const Object> dictionary_source = {};
};

// Compresses or decompresses cached responses and stores the resulting variants. Blocking, so it must not run
// on an event loop. Used on one thread only.
class EncodedVariantBuilder {
 public:
  // Type of the callback that counts each created variant, by coding and effort. In the constructor below,
  // `pages` stores large bodies and may be nullptr.
  using Count = std::function<void(coding::Coding, coding::CompressionEffort)>;
  EncodedVariantBuilder(RamTier& ram, const PurgeIndex& purges, std::shared_ptr<PageFile> pages, Count count)
      : ram_(ram), purges_(purges), pages_(std::move(pages)), count_(std::move(count)) {}

  // Creates the requested variant, or reuses it if it is already in RAM. Returns an object with a
  // BodyEncodingInfo and the variant as its body. The body stays uncompressed if compression saves too
  // little.
  //
  // Returns an empty Ref if the codec fails, or if the body of `dictionary_source` does not have the
  // requested dictionary's digest.
  Ref<const Object> create_variant(const VariantEncodingJob& job);

 private:
  std::optional<std::string> decoded_body(const Object& response);
  std::optional<std::string> encode(const VariantEncodingJob& job, const std::string& plain);
  Ref<const Object> find_existing_variant(const VariantEncodingJob& job, const coding::Digest& body);
  Ref<const Object> store_variant(const VariantEncodingJob& job, const BodyEncodingInfo& encoding_info,
                                  std::vector<SharedBytes> body);
  std::vector<SharedBytes> copy_to_body_buffers(std::string_view bytes) const;

  RamTier& ram_;
  const PurgeIndex& purges_;
  const std::shared_ptr<PageFile> pages_;
  const Count count_;
  coding::BodyCodec coder_;
};

}  // namespace meridian::edge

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
// The response holds one variant as its body: initially the uncompressed one, then the first compressed one.
// That variant moves through all tiers with the response, and every other variant can be derived from it.
// Other variants are separate objects in RAM and are evicted independently. Their keys contain the SHA-256 of
// the uncompressed body, which only the response records. So a variant is reachable only through an unpurged
// response with the same content.
namespace meridian::edge {

// Identifies one encoded variant of a body.
struct EncodedVariantId {
  coding::Coding coding = coding::Coding::kPlain;
  coding::Digest dictionary = {};  // digest of a delta's dictionary; all zero for other codings
  bool operator==(const EncodedVariantId&) const = default;
};

// Writes the cache key of a variant that is stored separately from the response. `body` is the digest in the
// response's BodyEncodingInfo.
void encoded_variant_key(const Object& response, const coding::Digest& body, const EncodedVariantId& name,
                         std::string& to);

struct EncodingJob {
  Ref<const Object> response;  // the cached response; its whole body must be in memory
  EncodedVariantId variant_id;
  coding::CompressionEffort effort = coding::CompressionEffort::kFast;
  // For a delta: a cached response whose body may be the dictionary.
  Ref<const Object> dictionary_source = {};
};

// Compresses or decompresses cached responses and stores the resulting variants. Blocking, so it must not run
// on an event loop. Used on one thread only.
class VariantWriter {
 public:
  // `pages` may be nullptr. `count` is called for each variant that is encoded or decoded.
  using Count = std::function<void(coding::Coding, coding::CompressionEffort)>;
  VariantWriter(RamTier& ram, const PurgeIndex& purges, std::shared_ptr<PageFile> pages, Count count)
      : ram_(ram), purges_(purges), pages_(std::move(pages)), count_(std::move(count)) {}

  // Returns an object with a BodyEncodingInfo whose body is the requested variant, or the uncompressed body
  // if compression saves too little. Reuses a variant that is already in RAM. Returns an empty Ref if
  // `dictionary_source` is not the dictionary or the codec fails.
  Ref<const Object> create_variant(const EncodingJob& job);

 private:
  std::optional<std::string> decoded_body(const Object& response);
  std::optional<std::string> encode(const EncodingJob& job, const std::string& plain);
  Ref<const Object> find_existing_variant(const EncodingJob& job, const coding::Digest& body);
  Ref<const Object> store_variant(const EncodingJob& job, const BodyEncodingInfo& encoding_info,
                                  std::vector<SharedBytes> body);
  std::vector<SharedBytes> copy_to_body_buffers(std::string_view bytes) const;

  RamTier& ram_;
  const PurgeIndex& purges_;
  const std::shared_ptr<PageFile> pages_;
  const Count count_;
  coding::BodyCodec coder_;
};

}  // namespace meridian::edge

#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "edge/purge/purge_index.h"
#include "edge/store/body_note.h"
#include "edge/tiers/ram_tier.h"
#include "lib/base/page_file.h"
#include "lib/coding/coder.h"

// The forms of a stored response: plain, gzip, brotli, zstd, and deltas.
//
// The response itself holds one form as its body: at first the plain one, then the first compressed one. That
// form goes through all tiers with it, and every other form can be made from it. Other forms are objects of
// their own in RAM, evicted by their own use. Their keys hold the SHA-256 of the plain body, which only the
// response knows. So a form is found only through a response that purges have left alive, and only if it has
// the bytes of that response.
namespace meridian::edge {

// Which form of a body is meant.
struct EncodedVariantId {
  coding::Coding coding = coding::Coding::kPlain;
  coding::Digest dictionary = {};  // of a delta; else all zero
  bool operator==(const EncodedVariantId&) const = default;
};

// The key of a form that the response does not hold itself. `body` is the digest in the response's note.
void encoded_variant_key(const Object& response, const coding::Digest& body, const EncodedVariantId& name,
                         std::string& to);

struct EncodingJob {
  Ref<const Object> response;  // with its whole body in memory
  EncodedVariantId name;
  coding::CompressionEffort effort = coding::CompressionEffort::kFast;
  Ref<const Object> dictionary_source = {};  // for a delta: a response whose body may be the dictionary
};

// Makes forms and stores them. Calls take too long for an event loop. On one thread.
class VariantWriter {
 public:
  // `pages` may be nullptr. `count` is called for each form that is encoded or decoded.
  using Count = std::function<void(coding::Coding, coding::CompressionEffort)>;
  VariantWriter(RamTier& ram, const PurgeIndex& purges, std::shared_ptr<PageFile> pages, Count count)
      : ram_(ram), purges_(purges), pages_(std::move(pages)), count_(std::move(count)) {}

  // Returns an object with a body note, whose body is the form; the plain form if the body does not shrink.
  // Makes nothing that RAM has already. Empty: the old copy is not the dictionary, or a coder has failed.
  Ref<const Object> create_variant(const EncodingJob& job);

 private:
  std::optional<std::string> decoded_body(const Object& response);
  std::optional<std::string> encode(const EncodingJob& job, const std::string& plain);
  Ref<const Object> find_existing_variant(const EncodingJob& job, const coding::Digest& body);
  Ref<const Object> store_variant(const EncodingJob& job, const BodyEncodingInfo& note,
                                  std::vector<SharedBytes> body);
  std::vector<SharedBytes> to_stored_body(std::string_view bytes) const;

  RamTier& ram_;
  const PurgeIndex& purges_;
  const std::shared_ptr<PageFile> pages_;
  const Count count_;
  coding::BodyCodec coder_;
};

}  // namespace meridian::edge

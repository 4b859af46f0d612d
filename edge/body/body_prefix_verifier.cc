#include "edge/body/body_prefix_verifier.h"

#include "lib/base/check.h"

namespace meridian::edge {

BodyReadResult BodyPrefixVerifier::read(BodySource& source, const BodyReadRequest& wanted) {
  while (!is_verified()) {
    BodyReadResult piece = source.read({hashed_bytes_, UINT64_MAX, wanted.max_bytes});
    if (piece.status == BodyReadResult::Status::kPending || piece.status == BodyReadResult::Status::kFailed)
      return piece;
    if (piece.has_data() && piece.offset != hashed_bytes_) {
      BUG_COUNT();
      return fail_with_mismatch();
    }
    if (!hash_and_compare(piece.bytes.view()) || (!is_verified() && (!piece.has_data() || piece.is_last)))
      return fail_with_mismatch();
    if (held_.has_data() || piece.end_offset() <= wanted.offset) continue;
    const bool is_last = piece.is_last;
    held_ = BodyReadResult::from_block(std::move(piece.bytes), piece.offset, {wanted.offset});
    held_.is_last = is_last;
    if (held_.end_offset() < wanted.end) break;
  }
  if (held_.has_data() && held_.offset != wanted.offset) held_ = {};
  if (!held_.has_data()) return source.read(wanted);
  return wanted.is_status_only() ? BodyReadResult::pending() : std::exchange(held_, {});
}

// Hashes the next body bytes. Returns false if a digest that ends within them does not match.
bool BodyPrefixVerifier::hash_and_compare(std::string_view bytes) {
  for (; !is_verified() && digests_[next_digest_].bytes <= hashed_bytes_ + bytes.size(); ++next_digest_) {
    const PrefixDigest& digest = digests_[next_digest_];
    const std::size_t part = digest.bytes - hashed_bytes_;
    hash_.add(bytes.substr(0, part));
    bytes.remove_prefix(part);
    hashed_bytes_ += part;
    if (hash_.value() != digest.hash) return false;
  }
  hash_.add(bytes);
  hashed_bytes_ += bytes.size();
  return true;
}

BodyReadResult BodyPrefixVerifier::fail_with_mismatch() {
  has_mismatch_ = true;
  return BodyReadResult::failed();
}

}  // namespace meridian::edge

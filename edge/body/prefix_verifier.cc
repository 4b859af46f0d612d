#include "edge/body/prefix_verifier.h"

#include "lib/base/check.h"

namespace meridian::edge {

BodyRead PrefixVerifier::read(BodySource& source, const ReadRequest& wanted) {
  while (!is_verified()) {
    BodyRead piece = source.read({hashed_bytes_, UINT64_MAX, wanted.max_bytes});
    if (piece.status == BodyRead::Status::kPending || piece.status == BodyRead::Status::kFailed) return piece;
    if (piece.has_data() && piece.offset != hashed_bytes_) {
      BUG_COUNT();
      return mismatch();
    }
    if (!add(piece.bytes.view()) || (!is_verified() && (!piece.has_data() || piece.is_last)))
      return mismatch();
    if (held_.has_data() || piece.end_offset() <= wanted.offset) continue;
    const bool is_last = piece.is_last;
    held_ = BodyRead::from_block(std::move(piece.bytes), piece.offset, {wanted.offset});
    held_.is_last = is_last;
    if (held_.end_offset() < wanted.end) break;
  }
  if (held_.has_data() && held_.offset != wanted.offset) held_ = {};
  if (!held_.has_data()) return source.read(wanted);
  return wanted.is_poll() ? BodyRead::pending() : std::exchange(held_, {});
}

// Returns false if a digest that ends within these bytes does not match.
bool PrefixVerifier::add(std::string_view bytes) {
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

BodyRead PrefixVerifier::mismatch() {
  has_mismatch_ = true;
  return BodyRead::failed();
}

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "edge/fill/fill.h"
#include "edge/tiers/object.h"
#include "lib/http/message.h"

namespace meridian::edge {

// Identifies the body that a client has partly received, so that its rest can come from another source. The
// proof is a strong validator (RFC 9110 section 8.8.1) or, without one, digests of the bytes already read.
class BodyIdentity {
 public:
  // Both overloads create the BodyIdentity of a response. They return nullopt for a 206 that lacks a strong
  // validator or the complete length. The second takes a cached object; `via_name` is this edge's name in its
  // Via header.
  static std::optional<BodyIdentity> from_response(const FillHead& head, std::int64_t now_s);
  static std::optional<BodyIdentity> from_response(const Object& object, std::string_view via_name,
                                                   std::int64_t now_s);

  // Returns the strong validator, or "" if the body has none.
  const std::string& validator() const { return validator_; }
  bool allows_ranges() const { return !validator_.empty() && status_ == 200; }
  bool is_encoded() const { return is_encoded_; }
  // Returns the first byte position of a 206 response's Content-Range, or 0 for any other status.
  std::uint64_t range_offset() const { return range_offset_; }
  // Returns the length of the response's body, if known.
  std::optional<std::uint64_t> range_length() const { return range_length_; }

  // Adds the digest of a body prefix. A refetched body must match it before the response can continue from
  // that body.
  void add_digest(const PrefixDigest& digest);
  // Adds the digest of the first `bytes` of the body of `object`. Does nothing if there is a strong
  // validator, which makes digests unnecessary.
  void add_prefix_digest(const Object& object, std::uint64_t bytes);
  // Returns the prefix digests in ascending order of length.
  const std::vector<PrefixDigest>& digests() const { return digests_; }

  // Returns true if the cached object contains the whole body that this identity describes.
  bool matches_cached_object(const Object& object, std::string_view via_name, std::int64_t now_s) const;
  // Checks the response to a request for the bytes from `offset` on. Returns the offset at which its body
  // starts, or nullopt if it is a different representation. The caller must still verify digests().
  std::optional<std::uint64_t> refetched_body_start_offset(const FillHead& head, std::uint64_t offset,
                                                           std::int64_t now_s) const;

 private:
  static std::optional<BodyIdentity> from_response(int status, std::string_view block,
                                                   std::optional<std::uint64_t> length, std::int64_t now_s);
  bool has_matching_headers(const http::FieldList& fields, std::int64_t now_s) const;

  int status_ = 0;  // response status, with 206 recorded as 200
  bool is_encoded_ = false;
  std::string validator_;
  // ETag, Last-Modified, Content-Type and Content-Encoding; compared if there is no strong validator.
  std::string description_;
  std::optional<std::uint64_t> length_;  // length of the whole representation
  std::uint64_t range_offset_ = 0;
  std::optional<std::uint64_t> range_length_;
  std::vector<PrefixDigest> digests_;
};

}  // namespace meridian::edge

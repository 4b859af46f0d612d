#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "origin/upstream/outgoing_request.h"
#include "origin/upstream/shared_upstream_group.h"

namespace meridian::upstream {

// Returns the path of the object that a request target names, encoded for S3 and without the query. Returns
// nullopt if some server could take the target for a listing or for a place outside the base path.
std::optional<std::string> bucket_object_path(std::string_view target);

// The part of an upstream request that a bucket may get, and its signed form for the current attempt.
//
// Headers are chosen by an allow-list, because storage services act on many headers of their own, and would
// do so with the edge's authority.
class BucketRequest {
 public:
  explicit BucketRequest(const UpstreamRequest& request);

  // Returns the status that answers a request which no bucket may get, or else 0.
  int refusal_status() const { return refusal_status_; }
  // Returns the request to send in an attempt at `target`: a newly signed one for a bucket, and otherwise
  // `plain`. Invalidates the previous result. For a bucket, refusal_status() must be 0.
  OutgoingRequest& begin_attempt(const SharedTargetState& target, OutgoingRequest& plain,
                                 std::int64_t unix_s);
  // Returns the target of the last attempt, or nullptr if that is no bucket.
  const UpstreamTargetOptions* current_bucket() const { return current_bucket_; }

 private:
  void add_allowed_fields(const http::FieldList& fields, std::span<const std::string> configured);

  const http::Method method_;
  int refusal_status_ = 0;
  std::string object_path_;
  std::string signed_lines_;
  std::string unsigned_lines_;
  const UpstreamTargetOptions* current_bucket_ = nullptr;
  std::optional<OutgoingRequest> outgoing_;
};

}  // namespace meridian::upstream

#include "origin/upstream/bucket_request.h"

#include <algorithm>

#include "lib/base/check.h"
#include "lib/http/percent_decoding.h"
#include "lib/signing/aws_sigv4.h"
#include "origin/upstream/bucket_access.h"

namespace meridian::upstream {
namespace {

// Some servers also split at backslashes, trim spaces, or drop the parameters after a semicolon.
bool is_safe_object_path(std::string_view path) {
  if (std::ranges::any_of(path, [](unsigned char c) { return c < ' ' || c == 0x7f; })) return false;
  while (true) {
    const std::size_t end = path.find_first_of("/\\");
    std::string_view name = path.substr(0, std::min(end, path.find(';')));
    while (name.starts_with(' ')) name.remove_prefix(1);
    while (name.ends_with(' ')) name.remove_suffix(1);
    if (name == "." || name == "..") return false;
    if (end == std::string_view::npos) return !name.empty();
    path.remove_prefix(end + 1);
  }
}

}  // namespace

std::optional<std::string> bucket_object_path(std::string_view target) {
  if (!target.starts_with('/')) return std::nullopt;
  const std::string path = http::percent_decode(target.substr(0, target.find('?')));
  // A proxy in front of the bucket may decode the path once more.
  if (!is_safe_object_path(path) || !is_safe_object_path(http::percent_decode(path))) return std::nullopt;
  return signing::encode_s3_path(path);
}

BucketRequest::BucketRequest(const UpstreamRequest& request) : method_(request.head->method) {
  object_path_ = bucket_object_path(request.head->path).value_or("");
  if (method_ != http::Method::kGet && method_ != http::Method::kHead) {
    refusal_status_ = 405;
  } else if (request.has_body && request.body_length != 0U) {
    refusal_status_ = 400;
  } else if (object_path_.empty()) {
    refusal_status_ = 404;
  } else {
    http::FieldList block;
    http::parse_header_block(request.block, block);
    add_allowed_fields(request.head->fields, request.configured_headers);
    add_allowed_fields(block, request.configured_headers);
  }
}

void BucketRequest::add_allowed_fields(const http::FieldList& fields,
                                       std::span<const std::string> configured) {
  using enum http::FieldId;
  constexpr http::FieldIdSet kStandard = {
      kRange,          kIfRange,   kIfMatch, kIfNoneMatch, kIfModifiedSince, kIfUnmodifiedSince,
      kAcceptEncoding, kUserAgent, kVia,     kCdnLoop};
  constexpr std::string_view kSignedPrefix = "x-amz-";
  for (const http::Field& field : fields) {
    const auto is_it = [&](const std::string& name) { return http::equals_ignoring_case(name, field.name); };
    const bool is_configured =
        std::ranges::any_of(configured, is_it) && !signing::is_sigv4_header(field.name);
    if (!is_configured && !kStandard.has(field.id)) continue;
    const bool is_signed =
        http::equals_ignoring_case(field.name.substr(0, kSignedPrefix.size()), kSignedPrefix);
    http::append_field(is_signed ? signed_lines_ : unsigned_lines_, field.name, field.value);
  }
}

OutgoingRequest& BucketRequest::begin_attempt(const SharedTargetState& target, OutgoingRequest& plain,
                                              std::int64_t unix_s) {
  const BucketAccess* const access = target.options().bucket.get();
  current_bucket_ = access == nullptr ? nullptr : &target.options();
  if (access == nullptr) return plain;
  CHECK(refusal_status_ == 0);
  const OriginUrl& url = target.url();
  const std::string path = signing::encode_s3_path(http::percent_decode(url.base_path)) + object_path_;
  http::RequestHead head;
  head.method = method_;
  head.method_name = method_ == http::Method::kHead ? "HEAD" : "GET";
  head.path = path;
  std::string lines = unsigned_lines_ + signed_lines_;
  signing::append_sigv4_headers(
      {head.method_name, url.authority, path, access->region(), unix_s, signed_lines_}, access->credentials(),
      lines);
  UpstreamRequest request;
  request.head = &head;
  request.block = lines;
  request.authority = url.authority;
  return outgoing_.emplace(request, std::string());
}

}  // namespace meridian::upstream

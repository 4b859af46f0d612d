#include "origin/upstream/bucket_response.h"

#include <algorithm>

#include "lib/http/chars.h"

namespace meridian::upstream {
namespace {

struct BucketFault {
  std::string_view code;
  std::string_view advice;
};
constexpr BucketFault kBucketFaults[] = {
    {"InvalidAccessKeyId", "it does not know the aws_access_key_id in `s3.credentials`"},
    {"SignatureDoesNotMatch", "check the aws_secret_access_key in `s3.credentials`, and `s3.region`"},
    {"InvalidSecurity", "check `s3.credentials`"},
    {"ExpiredToken", "renew the temporary credentials in `s3.credentials`"},
    {"TokenRefreshRequired", "renew the temporary credentials in `s3.credentials`"},
    {"InvalidToken", "check the aws_session_token in `s3.credentials`"},
    {"RequestTimeTooSkewed", "this machine's clock differs too much from the bucket's"},
    {"AuthorizationHeaderMalformed", "check `s3.region`"},
    {"InvalidRegionName", "check `s3.region`"},
    {"IllegalLocationConstraintException", "the url names the endpoint of another region"},
    {"PermanentRedirect", "the url names the endpoint of another region"},
    {"NoSuchBucket", "check the bucket's name in the url"},
};

// Returns the text of the first element with this start tag, or "" unless it is a short identifier.
std::string_view xml_identifier_after(std::string_view xml, std::string_view start_tag) {
  constexpr std::size_t kMaxBytes = 64;
  const std::size_t at = xml.find(start_tag);
  if (at == std::string_view::npos) return {};
  xml.remove_prefix(at + start_tag.size());
  const std::string_view text = xml.substr(0, xml.find('<'));
  const auto is_plain = [](char c) { return http::is_letter(c) || http::is_digit(c) || c == '-'; };
  return text.size() <= kMaxBytes && std::ranges::all_of(text, is_plain) ? text : std::string_view();
}

}  // namespace

std::string describe_bucket_fault(std::string_view error_body) {
  const std::string_view code = xml_identifier_after(error_body, "<Code>");
  const auto* const fault = std::ranges::find(kBucketFaults, code, &BucketFault::code);
  if (fault == std::end(kBucketFaults)) return {};
  std::string text = "the bucket answers ";
  text.append(code).append(": ").append(fault->advice);
  if (const std::string_view region = xml_identifier_after(error_body, "<Region>"); !region.empty())
    text.append(" (it names the region ").append(region).append(")");
  return text;
}

bool is_bucket_listing(const http::ResponseHead& head) {
  return head.status == 200 && !head.fields.has(http::FieldId::kEtag) &&
         !head.fields.has(http::FieldId::kLastModified) &&
         head.fields.value(http::FieldId::kContentType).find("/xml") != std::string_view::npos;
}

bool is_storage_service_header(std::string_view name) {
  constexpr std::string_view kPrefixes[] = {"x-amz-request-id", "x-amz-id-2", "x-goog-",      "x-guploader-",
                                            "x-minio-",         "x-rgw-",     "x-seaweedfs-", "seaweed-"};
  return std::ranges::any_of(kPrefixes, [name](std::string_view prefix) {
    return http::equals_ignoring_case(name.substr(0, prefix.size()), prefix);
  });
}

}  // namespace meridian::upstream

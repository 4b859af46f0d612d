#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/signing/aws_credentials.h"

// AWS Signature Version 4, for S3 requests without a query and a body.
namespace meridian::signing {

// Percent-encodes every byte except the unreserved characters and "/". The result is both the request's path
// and the canonical URI.
std::string encode_s3_path(std::string_view decoded);

// Returns true for the headers that append_sigv4_headers() writes.
bool is_sigv4_header(std::string_view name);

struct S3Request {
  std::string_view method;
  std::string_view host;
  std::string_view path;  // from encode_s3_path()
  std::string_view region;
  std::int64_t unix_s = 0;
  std::string_view signed_lines = {};  // header lines to sign besides Host; see http::append_field()
};

// Appends the lines of x-amz-content-sha256, x-amz-date, x-amz-security-token and Authorization.
void append_sigv4_headers(const S3Request& request, const AwsCredentials& credentials, std::string& to);

}  // namespace meridian::signing

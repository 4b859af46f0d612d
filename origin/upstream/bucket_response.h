#pragma once

#include <string>
#include <string_view>

#include "lib/http/message.h"

// The interpretation of a bucket's responses, as pure functions.
namespace meridian::upstream {

// Returns what the operator must correct if the body of an S3 error blames the edge's credentials, region,
// clock or bucket name. Returns "" for any other body. The result contains no unchecked text of the body.
std::string describe_bucket_fault(std::string_view error_body);

// Returns true for a generated XML document, such as a list of keys. Every object has a validator.
bool is_bucket_listing(const http::ResponseHead& head);

// Returns true for a header that describes the storage service or the exchange, and not the object.
bool is_storage_service_header(std::string_view name);

}  // namespace meridian::upstream

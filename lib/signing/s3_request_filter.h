#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "lib/http/message.h"

// Decides which requests, and which parts of them, may go to a bucket under the edge's signature.
namespace meridian::signing {

// Returns the path of the object that a request target names, encoded for S3 and without the query. Returns
// nullopt if some server could take the target for a listing or for a place outside the base path.
std::optional<std::string> bucket_object_path(std::string_view target);

// Returns the status that answers a request which no bucket may get, or else 0.
int bucket_refusal_status(http::Method method, bool has_body, bool has_object_path);

// An allow-list, because storage services act on many headers of their own. `configured` names the headers
// whose values come from the configuration.
bool is_header_for_bucket(const http::Field& field, std::span<const std::string> configured);

}  // namespace meridian::signing

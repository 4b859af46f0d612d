#pragma once

#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace meridian::control {

// The answer to an API call.
struct ApiResponse {
  int status = 200;
  std::string body;
  std::string content_type = "application/json";
  std::string fields = {};  // further header fields, as a block
  std::string cache_control = "no-store";
};

// Problem details (RFC 9457): `code` is a stable word for programs, `detail` a sentence for people.
ApiResponse problem_response(int status, std::string_view code, std::string_view detail);
// The answer to the caller for an error of the log or the store.
ApiResponse response_for_error(const Error& error);

}  // namespace meridian::control

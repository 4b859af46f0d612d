#pragma once

#include <string_view>

namespace meridian::wire {

// The health check path for DNS providers and load balancers, optionally followed by "/" and a site's host.
// It is under /.well-known/ (RFC 8615) so that it shadows no application path.
inline constexpr std::string_view kHealthPath = "/.well-known/meridian/health";

}  // namespace meridian::wire

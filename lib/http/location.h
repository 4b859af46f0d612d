#pragma once

#include <optional>
#include <string_view>

namespace meridian::http {

// Strips the origin server's own URL from a Location value and returns the rest (path, query and fragment;
// possibly empty). An origin refers to itself by its configured URL (http(s)://host[:port][/base]), or by the
// client's host with the origin's port. Returns nullopt if the Location names another server or has no host.
std::optional<std::string_view> strip_origin_prefix(std::string_view location, std::string_view origin_url,
                                                    std::string_view client_authority);

}  // namespace meridian::http

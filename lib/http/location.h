#pragma once

#include <optional>
#include <string_view>

namespace meridian::http {

// The part after the origin's own name in a Location: path, query and fragment, perhaps nothing. Origins name
// themselves by the url (http(s)://host[:port][/base]) that they are reached by, or by its port behind the
// host that the client had asked for. Returns nullopt if the Location names another server, or has no host.
std::optional<std::string_view> strip_origin_prefix(std::string_view location, std::string_view origin_url,
                                                    std::string_view client_authority);

}  // namespace meridian::http

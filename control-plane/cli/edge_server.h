#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "lib/http/client.h"
#include "lib/wire/json.h"

// An edge as its clients reach it.
namespace meridian::cli {

// Where clients reach an edge (a member of GET /v1/edges) by the URL's scheme; "" when the edge has declared
// no such address.
std::string edge_address_for_url(const wire::Json& edge, std::string_view url);
// The target of a URL, such as "/a?b".
std::string url_request_target(std::string_view url);
// The server at this address, asked for the site of the URL.
[[nodiscard]] Result<http::ServerEndpoint> edge_server_for_url(const std::string& address,
                                                               std::string_view url,
                                                               const std::shared_ptr<TlsClientContext>& tls);

}  // namespace meridian::cli

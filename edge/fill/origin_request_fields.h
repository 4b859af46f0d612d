#pragma once

#include <string>
#include <string_view>

#include "edge/fill/fetch_context.h"
#include "edge/fill/fetch_requester.h"

// The header fields of an upstream request that depend on compression or on the client's signature.
namespace meridian::edge {

// Appends the Accept-Encoding that replaces the client's. Returns false if the client's is forwarded.
bool append_accept_encoding(const FetchContext& scope, const ClientRequest& request, bool to_edge,
                            std::string& lines);

// Returns true if the ETags of encoded variants in the request must be translated for the origin.
bool needs_origin_etags(const FetchContext& scope, const ClientRequest& request);

bool is_signed_header(const ClientRequest& request, std::string_view name);
// Appends the signed headers that the edge otherwise consumes or replaces.
void append_signed_headers(const ClientRequest& request, std::string_view request_id_header,
                           std::string& lines);

}  // namespace meridian::edge

#pragma once

#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "lib/http/server.h"

// WebSocket on a stream of HTTP/2 (RFC 8441). Handlers see the handshake of HTTP/1.1 (RFC 6455), so the
// server makes and checks the key that such a client would have.
namespace meridian::http::h2 {

inline constexpr std::string_view kWebSocketKeyField = "Sec-WebSocket-Key";

std::string make_websocket_key();

// Appends the fields of a 101 that go into the 200 of HTTP/2. False: the 101 does not answer `request`'s key.
[[nodiscard]] bool translate_upgrade_response(const RequestHead& request,
                                              std::span<const std::string_view> blocks, std::string& to);

// The bodies of an exchange whose head is sent, as a byte stream. The stream becomes the exchange's handler.
std::unique_ptr<Stream> make_tunnel_stream(Exchange& exchange);

}  // namespace meridian::http::h2

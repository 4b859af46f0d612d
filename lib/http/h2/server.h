#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "lib/http/server.h"

// HTTP/2 for clients, behind the interfaces of lib/http/server.h.
namespace meridian::http::h2 {

// Limits of one connection, besides ServerLimits. config/params/http2.def explains them.
struct Limits {
  std::size_t streams = 128;
  std::size_t upload_window_bytes = std::size_t{16} << 20U;
  std::uint64_t resets = 1000;
  std::uint64_t control_frames = 10'000;
};

// The host puts `chosen` in the place of `old`, and may destroy `old` in the call.
using OnVersionChosen = std::function<void(ServerConnection& old, std::unique_ptr<ServerConnection> chosen)>;

// A connection that waits until the client shows its version of HTTP: by ALPN with TLS, otherwise by its
// first bytes (RFC 9113 section 3.3). Then `on_chosen` gets the connection that serves the client.
[[nodiscard]] std::unique_ptr<ServerConnection> negotiate_http_version(
    EventLoop& loop, std::unique_ptr<Stream> stream, const ServerLimits& limits, const Limits& h2_limits,
    ConnectionHost& host, OnVersionChosen on_chosen);

}  // namespace meridian::http::h2

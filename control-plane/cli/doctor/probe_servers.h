#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/endpoints/client.h"
#include "lib/net/socket/connect.h"

namespace meridian::doctor {

struct ServerProbeRequest {
  http::ServerEndpoint server;
  std::string target = {};       // request target of the probe's GET request; "" means only open a connection
  std::string socket_path = {};  // if set, only connect to this Unix socket, and ignore `server`
  bool is_quic = false;          // if true, only test whether a QUIC server answers at the UDP port
  std::string token = {};        // bearer token of the GET request
};

struct ProbeResponse {
  std::string error = {};  // error message; empty if the server responded
  int status = 0;
  std::string body = {};
  // Bounds on how far the server's clock is ahead of the local clock. This is a range because the Date header
  // has whole seconds and the request takes time.
  struct ClockOffset {
    std::int64_t min_ms = 0, max_ms = 0;
  };
  std::optional<ClockOffset> clock_offset = {};
  std::optional<std::uint16_t> http3_port = {};  // from Alt-Svc

  bool is_ok() const { return error.empty() && status == 200; }
};

// Timeout for a server to accept the connection, and again to respond.
inline constexpr std::int64_t kProbeTimeoutMs = 3000;

// Probes all servers concurrently, and returns the results in the same order.
[[nodiscard]] Result<std::vector<ProbeResponse>> probe_servers(const std::vector<ServerProbeRequest>& probes,
                                                               const Resolver::Options& resolver);

}  // namespace meridian::doctor

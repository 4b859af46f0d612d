#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/client.h"
#include "lib/net/connect.h"

namespace meridian::doctor {

struct ServerProbe {
  http::ServerEndpoint server;
  std::string target = {};  // of a GET; "": only a connection is tested
};

struct ProbeResponse {
  std::string error = {};  // why there is none
  int status = 0;
  std::string body = {};
  // By how much the server's clock is ahead of this machine's, between these two. The result is a range,
  // because the answer has whole seconds only and took some time.
  struct ClockOffset {
    std::int64_t min_ms = 0, max_ms = 0;
  };
  std::optional<ClockOffset> clock_offset = {};

  bool is_ok() const { return error.empty() && status == 200; }
};

// The timeout for each server to accept a connection, and then to answer.
inline constexpr std::int64_t kProbeTimeoutMs = 3000;

// Asks all servers, many of them at once. The answers have the order of the questions.
[[nodiscard]] Result<std::vector<ProbeResponse>> probe_servers(const std::vector<ServerProbe>& probes,
                                                               const Resolver::Options& resolver);

}  // namespace meridian::doctor

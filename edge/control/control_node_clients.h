#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/endpoints/client.h"
#include "lib/recovery/hold_reporter.h"

namespace meridian::edge {

// The control plane's nodes, with an HTTP client for each. Every edge orders the nodes differently, so that
// the fleet's load is spread over them. Used on one event loop.
class ControlNodeClients {
 public:
  // `name` is the edge's name, which seeds the node order. `tls` is used for https nodes.
  [[nodiscard]] static Result<std::unique_ptr<ControlNodeClients>> create(
      EventLoop& loop, Resolver& resolver, const std::vector<std::string>& urls, const std::string& name,
      std::shared_ptr<TlsClientContext> tls);

  std::size_t size() const { return clients_.size(); }
  http::HttpClient& client_at(std::size_t index) { return *clients_[index % clients_.size()]; }
  const std::string& url(std::size_t index) const { return urls_[index % urls_.size()]; }

  // Makes further requests use new connections. Call when the edge has a new certificate, because existing
  // connections keep the old certificate.
  void reset_connections();
  // Sets the bearer token for all further requests. An empty token sends none.
  void set_token(std::string token) { token_ = std::move(token); }
  // Returns the headers sent with every request: Authorization and User-Agent.
  std::string request_headers() const;
  // The reporter must not outlive this object.
  std::unique_ptr<recovery::HoldReporter> make_hold_reporter(
      EventLoop& loop, std::function<void(const recovery::HoldAnswer&)> on_answer, Logger logger);

 private:
  std::vector<std::unique_ptr<http::HttpClient>> clients_;
  std::vector<std::string> urls_;
  std::string token_;
};

// Returns the backoff before the next attempt: 0 until each server has been tried once, then doubling per
// round up to `max_ms`. Jitters within the upper half, so that edges do not all reconnect at once. Has no
// side effects.
std::int64_t reconnect_backoff_ms(std::uint64_t tries, std::size_t servers, std::int64_t max_ms,
                                  std::uint64_t random_bits);

}  // namespace meridian::edge

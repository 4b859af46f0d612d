#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/http/client.h"

namespace meridian::edge {

// The nodes of the control plane, with a client for each. Every edge has its own order of the nodes, so that
// a fleet spreads over them. On one loop.
class ControlServers {
 public:
  // `name` distinguishes this edge from others. `tls`: for nodes of https.
  [[nodiscard]] static Result<std::unique_ptr<ControlServers>> create(EventLoop& loop, Resolver& resolver,
                                                                      const std::vector<std::string>& urls,
                                                                      const std::string& name,
                                                                      std::shared_ptr<TlsClientContext> tls);

  std::size_t size() const { return clients_.size(); }
  http::Client& client_at(std::size_t index) { return *clients_[index % clients_.size()]; }
  const std::string& url(std::size_t index) const { return urls_[index % urls_.size()]; }

  // Call this when the edge has a new certificate. Existing connections keep the one that they were opened
  // with.
  void reset_connections();
  // Sends this token with every request; empty: no token.
  void set_token(std::string token) { token_ = std::move(token); }
  // The header fields of every request: credentials and the program's name.
  std::string request_headers() const;

 private:
  std::vector<std::unique_ptr<http::Client>> clients_;
  std::vector<std::string> urls_;
  std::string token_;
};

// The pause before the next attempt. There is none until each server has been tried once. After that the
// pause grows from round to round, up to `most_ms`. The actual pause is a random value in the upper half of
// it, so that a fleet that lost its servers does not return at the same moment. Pure.
std::int64_t reconnect_backoff_ms(std::uint64_t tries, std::size_t servers, std::int64_t max_ms,
                                  std::uint64_t random_bits);

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "lib/base/backoff.h"
#include "lib/base/logger.h"
#include "lib/http/endpoints/client.h"
#include "lib/nodes/control_node_addresses.h"
#include "lib/wire/fleet_join.h"

namespace meridian::edge {

// Sends the control plane the addresses of an edge that was started with --join. Runs on the control thread's
// event loop.
class AddressDeclarer {
 public:
  static constexpr std::int64_t kRepeatMs = 20'000;

  // `tls` presents the edge's certificate. `started_ms` is the process's start time, as in its reports.
  AddressDeclarer(EventLoop& loop, Resolver& resolver, std::shared_ptr<const ControlNodeAddresses> nodes,
                  std::shared_ptr<TlsClientContext> tls, wire::EdgeDeclaration declaration,
                  std::int64_t started_ms, Logger logger);

  // Sends the declaration, and repeats it for as long as the control plane asks for that.
  void start();
  // Replaces the declaration. Returns true if it has changed.
  bool set_declaration(const wire::EdgeDeclaration& declaration) {
    return std::exchange(declaration_, declaration) != declaration;
  }

 private:
  void send_declaration();
  void on_response(const Result<http::ClientResponse>& response);

  EventLoop& loop_;
  Resolver& resolver_;
  const std::shared_ptr<const ControlNodeAddresses> nodes_;
  const std::shared_ptr<TlsClientContext> tls_;
  wire::EdgeDeclaration declaration_;
  const std::int64_t started_ms_;
  const Logger logger_;
  std::size_t next_server_ = 0;
  Backoff backoff_{500, kRepeatMs};
  std::string last_logged_;
  std::unique_ptr<http::HttpClient> client_;  // nullptr after a failure, so that the next node is asked
  std::unique_ptr<AsyncOperation> operation_;
  Timer timer_;
};

}  // namespace meridian::edge

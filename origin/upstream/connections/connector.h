#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/net/socket/connect.h"
#include "origin/upstream/shared_upstream_group.h"

namespace meridian::upstream {

// Classifies a connect failure. An address forbidden by the operator is not a network path fault.
inline NetworkPathFault classify_connect_error(const Error& error) {
  const bool is_forbidden = error.code == ErrorCode::kRefused && !error.retryable;
  return error.source == ErrorSource::kOrigin && !is_forbidden ? NetworkPathFault::kNoConnection
                                                               : NetworkPathFault::kNone;
}

// Opens one connection to a target, at an address or Unix socket that the operator allows. Used on one event
// loop; destroying it cancels.
class Connector {
 public:
  using Done = std::function<void(Result<std::unique_ptr<Stream>>)>;
  // `done` is called once, never inside the constructor; it may destroy the connector.
  Connector(EventLoop& loop, Resolver& resolver, SharedTargetState& target,
            std::shared_ptr<TlsClientContext> tls, const UpstreamGroupOptions& group, Done done);
  Connector(const Connector&) = delete;
  Connector& operator=(const Connector&) = delete;

  // Returns true once the host name has resolved to an allowed address and a connect has started.
  bool has_tried_address() const { return has_tried_address_; }

 private:
  void connect_to_socket(std::int64_t timeout_ms);
  Result<void> remove_forbidden_addresses(std::vector<SocketAddress>& addresses);
  Failure count_forbidden(const std::string& why);
  void deliver_connect_result(Result<std::unique_ptr<Stream>> result);

  EventLoop& loop_;
  SharedTargetState& target_;
  const std::shared_ptr<TlsClientContext> tls_;
  const std::shared_ptr<const OutboundAddressRules> address_rules_;
  Done done_;
  DeferredCall reject_socket_;
  bool has_tried_address_ = false;
  std::unique_ptr<AsyncOperation> operation_;
};

}  // namespace meridian::upstream

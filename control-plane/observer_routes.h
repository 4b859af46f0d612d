#pragma once

#include <optional>
#include <utility>
#include <vector>

#include "control-plane/api/api_request.h"
#include "control-plane/observer/observer_registry.h"
#include "lib/base/aead.h"

namespace meridian::control {

// Handles `POST /v1/observers`. Runs on the log's event loop.
class ObserverRoutes final : public RouteHandler {
 public:
  // Name servers that register as health observers receive a shared secret. It is derived from `cluster_key`,
  // so that all control nodes hand out the same one.
  ObserverRoutes(EventLoop& loop, const std::optional<Aes256Gcm::Key>& cluster_key);

  void set_allowed_name_servers(std::vector<SocketAddress> name_servers) {
    registry_.set_allowed_addresses(std::move(name_servers));
  }
  void handle(RouteId route, const ApiRequest& request) override;

 private:
  EventLoop& loop_;
  ObserverRegistry registry_;
};

}  // namespace meridian::control

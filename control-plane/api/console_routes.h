#pragma once

#include <string>
#include <vector>

#include "control-plane/api/api_request.h"
#include "control-plane/api/console_sessions.h"
#include "control-plane/cluster/cluster_log.h"

namespace meridian::control {

// The console's page, and its sessions. On the log's loop.
class ConsoleRoutes final : public RouteHandler {
 public:
  // `nodes`: the addresses of all nodes, for people.
  ConsoleRoutes(const EventLoop& loop, const ClusterLog& log, ConsoleSessions& sessions,
                std::vector<std::string> nodes);

  void handle(RouteId route, const ApiRequest& request) override;

 private:
  void page(const ApiRequest& request) const;
  void runbook(const ApiRequest& request) const;
  void begin(const ApiRequest& request) const;
  void show(const ApiRequest& request) const;
  void end(const ApiRequest& request);
  void make_link(const ApiRequest& request);
  void use_link(const ApiRequest& request);
  // The answer to a successful sign-in.
  ApiAnswer signed_in(const ApiRequest& request, const Token& token) const;
  void write(const Token& token, std::int64_t until_ms, ApiAnswer& to) const;

  const EventLoop& loop_;
  const ClusterLog& log_;
  ConsoleSessions& sessions_;
  const std::vector<std::string> nodes_;
  const std::string etag_;  // of the page
};

}  // namespace meridian::control

#pragma once

#include <functional>
#include <memory>
#include <string>

#include "control-plane/api/backup_routes.h"
#include "control-plane/api/config_routes.h"
#include "control-plane/api/log_routes.h"
#include "control-plane/api/node_routes.h"
#include "control-plane/api/purge_routes.h"
#include "control-plane/api/token_routes.h"

namespace meridian::control {

// Makes the classes that answer the API's routes from the parts of a node, and finds each by its group. Owns
// nothing of the log. On the log's loop.
class RouteHandlers {
 public:
  struct Dependencies {
    EventLoop& loop;
    LogStore& store;
    ClusterLog& log;
    EdgeStreams& streams;
    stats::Registry& registry;
    ApiRateLimiter& rates;
    RolloutController& rollout;
    BlockingThread* thread = nullptr;        // for long computations; nullptr: on the loop
    BlockingThread* purge_thread = nullptr;  // for large purges alone; nullptr: on the loop
    LogRoutes::Limits log_limits = {};
    std::size_t config_checks = 8;  // documents that may wait to be checked: to apply, and to plan
    // The addresses that origins of the fleet's configuration may have; nullptr: any.
    std::shared_ptr<const OutboundAddressRules> origins = nullptr;
    // Called with sentences for the operator.
    std::function<void(const std::string&)> say = nullptr;
    // Made elsewhere; nullptr: this node does not have their routes.
    RouteHandler* edges = nullptr;
    RouteHandler* receipts = nullptr;
    LogCopier* copier = nullptr;  // nullptr: the store has tools of its own for backups
    RouteHandler* regions = nullptr;
    RouteHandler* steering = nullptr;
    RouteHandler* targets = nullptr;
    RouteHandler* live = nullptr;
    RouteHandler* console = nullptr;
    RouteHandler* overview = nullptr;
    RouteHandler* traffic = nullptr;
    RouteHandler* certificates = nullptr;
    ConfigRoutes::OldestNode oldest_node = nullptr;
    RouteHandler* observers = nullptr;
  };
  explicit RouteHandlers(const Dependencies& parts);

  RouteHandlerTable table_by_group();
  const LogRoutes& log_routes() const { return log_; }
  const ConfigRoutes& config_routes() const { return config_; }

 private:
  NodeRoutes node_;
  LogRoutes log_;
  PurgeRoutes purges_;
  TokenRoutes tokens_;
  ConfigRoutes config_;
  BackupRoutes backup_;
  RouteHandler* const edges_;
  RouteHandler* const receipts_;
  RouteHandler* const regions_;
  RouteHandler* const steering_;
  RouteHandler* const targets_;
  RouteHandler* const live_;
  RouteHandler* const console_;
  RouteHandler* const overview_;
  RouteHandler* const traffic_;
  RouteHandler* const certificates_;
  RouteHandler* const observers_;
};

}  // namespace meridian::control

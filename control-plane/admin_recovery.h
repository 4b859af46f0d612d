#pragma once

#include <optional>
#include <string>

#include "config/schema/control_config.h"
#include "control-plane/cluster/cluster_ca.h"
#include "control-plane/cluster/cluster_log.h"

namespace meridian::control {

// Asks the node, which may be running, for a valid administrator's token in DATA/admin.token. The request is
// a file, so it needs write access to the data folder. Returns a message for the operator.
[[nodiscard]] Result<std::string> request_admin_token(const config::ControlConfig& config);

// Answers such requests, if this node's cluster key decrypts the cluster CA. Runs on the log's event loop.
class AdminRecovery {
 public:
  // `ca` is nullptr if this node has no TLS or no cluster key.
  AdminRecovery(EventLoop& loop, ClusterLog& log, ClusterCa* ca, const config::ControlConfig& config);

  bool is_requested() const;

 private:
  void poll();
  bool has_valid_token_file() const;
  void append_token();
  void end_request();

  ClusterLog& log_;
  ClusterCa* const ca_;
  const std::string request_file_;
  const std::string token_file_;
  // All attempts use the same token, because an attempt whose response was lost may have succeeded.
  std::optional<ApiTokenWithSecret> token_;
  bool is_appending_ = false;
  Timer timer_;
};

}  // namespace meridian::control

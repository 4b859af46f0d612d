#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "control-plane/cluster/cluster_authority.h"
#include "control-plane/cluster/cluster_log.h"
#include "lib/net/tls.h"

namespace meridian::control {

// Keeps the listener's certificate and its trusted authorities current, as the log names them. The
// certificate is the operator's, or one of the cluster's own authority, which this class signs, keeps in
// memory alone, and renews. On the log's loop.
class NodeTlsIdentity final : private LogObserver {
 public:
  // For a certificate of the cluster's own authority.
  struct ClusterCertOptions {
    ClusterCertOptions(ClusterCa& by, std::vector<std::string> for_names, std::int64_t lives_ms)
        : authority(by), names(std::move(for_names)), life_ms(lives_ms) {}
    ClusterCa& authority;
    std::vector<std::string> names;
    std::int64_t life_ms;
  };
  // `given`: the operator's settings. `ca_file`: the file to which the authorities' certificates are written,
  // for people and other programs; they are no secret.
  NodeTlsIdentity(EventLoop& loop, ClusterLog& log, std::shared_ptr<TlsServerContext> context,
                  const TlsServerOptions& given, std::string ca_file, std::optional<ClusterCertOptions> own);
  ~NodeTlsIdentity();
  NodeTlsIdentity(const NodeTlsIdentity&) = delete;
  NodeTlsIdentity& operator=(const NodeTlsIdentity&) = delete;

 private:
  void on_entries(const std::shared_ptr<const ClusterState>&, std::span<const LogEntry>) override {
    refresh_certificates();
  }
  void on_reset(const std::shared_ptr<const ClusterState>&) override { refresh_certificates(); }
  void refresh_certificates();
  void schedule_refresh(std::int64_t pause_ms);
  [[nodiscard]] Result<void> issue_certificate(const Membership& members, TlsServerOptions& to);

  EventLoop& loop_;
  ClusterLog& log_;
  const std::shared_ptr<TlsServerContext> context_;
  const TlsServerOptions given_;
  const std::string ca_file_;
  const std::optional<ClusterCertOptions> own_;
  std::string trusted_;
  // When the own certificate was signed, and when it must be replaced.
  std::int64_t signed_ms_ = 0, renew_ms_ = 0;
  Timer timer_;
};

}  // namespace meridian::control

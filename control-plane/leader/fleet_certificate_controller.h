#pragma once

#include <memory>
#include <string>

#include "control-plane/cluster/certificate_secrets.h"
#include "control-plane/cluster/certificate_sync_tracker.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/leader/dns_challenge_distributor.h"
#include "control-plane/leader/leader_election.h"
#include "lib/acme/renewal_controller.h"
#include "lib/base/logger.h"

namespace meridian::control {

// Manages the TLS certificates of the fleet's hosts while this node is the leader. Creates the ACME account
// and runs an acme::RenewalController that stores its records in the log. Every step is logged under this
// leader's epoch, so a later leader can continue and a deposed leader cannot start an order. Runs on the
// log's event loop.
class FleetCertificateController final : private LogObserver, private acme::CertificateRecordStore {
 public:
  struct Dependencies {
    EventLoop& loop;
    Resolver& resolver;
    ClusterLog& log;
    LeaderElection& leadership;
    const CertificateSecrets& secrets;
    const CertificateSyncTracker& edges;
    const DnsChallengeDistributor& name_servers;
    std::string dns_hook;  // this node's `acme_dns_hook`
    Logger logger;
  };
  explicit FleetCertificateController(Dependencies deps);
  ~FleetCertificateController();
  FleetCertificateController(const FleetCertificateController&) = delete;
  FleetCertificateController& operator=(const FleetCertificateController&) = delete;

  // Sets the ACME settings; nullptr if the fleet configuration has no `acme`.
  void set_settings(std::shared_ptr<const acme::AcmeSettings> settings);
  // Sets whether the fleet's own name servers resolve its hosts. No order can succeed before one of them is
  // up.
  void set_needs_name_server(bool needs) { needs_name_server_ = needs; }
  // Call whenever a name server has contacted this node. The first call retries failed first orders.
  void on_name_server_seen();
  const acme::OrderCounts& acme_order_counts() const { return counts_; }

 private:
  void on_entries_applied(const std::shared_ptr<const ClusterState>&,
                          std::span<const LogEntry> entries) override;
  void retry_missing_certificates();
  void on_state_reloaded(const std::shared_ptr<const ClusterState>&) override { soon_.schedule(); }
  void save(const acme::Record& record, Done done) override;
  void remove(const std::string& name) override;
  bool has_propagated(const acme::Record& record) const override;
  bool has_name_servers() const override { return deps_.name_servers.has_name_servers(deps_.loop.now_ms()); }
  void reconcile();
  [[nodiscard]] Result<void> create_acme_account();
  [[nodiscard]] Result<void> sync_records_from_log();
  void append_entry(std::string_view kind, std::string payload, Done done);

  const Dependencies deps_;
  std::shared_ptr<const acme::AcmeSettings> settings_;
  acme::OrderCounts counts_;
  std::unique_ptr<acme::RenewalController> acme_controller_;
  std::uint64_t epoch_ = 0;     // leader epoch in which `acme_controller_` runs
  std::uint64_t revision_ = 0;  // revision of the last record passed to `acme_controller_`
  bool is_creating_account_ = false;
  std::string last_logged_error_;
  bool needs_name_server_ = false;
  bool has_seen_name_server_ = false;
  DeferredCall soon_;
  Timer timer_;
  Timer early_retry_;
};

}  // namespace meridian::control

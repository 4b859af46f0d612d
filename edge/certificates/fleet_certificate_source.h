#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "config/schema/edge_config.h"
#include "edge/certificates/certificate_progress_reporter.h"
#include "edge/certificates/certificate_source.h"
#include "edge/certificates/on_demand_certificate_authorizer.h"
#include "lib/nodes/control_node_clients.h"

namespace meridian::edge {

// Obtains the certificates of an edge in a fleet. Reports the hosts that need certificates to the control
// plane, and follows a stream of certificates, keys and the session ticket secret. Persists them so that the
// edge can start without a control plane. This stream is separate from the purge stream, which viewers may
// read and neighbors relay.
class FleetCertificateSource final : public CertificateSource {
 public:
  // Loads and serves the certificates in the directory.
  FleetCertificateSource(Dependencies parts, config::ControlLinkConfig link,
                         std::unique_ptr<ControlNodeClients> servers);

  void apply_settings(std::shared_ptr<const acme::AcmeSettings> settings, bool prefers_tls) override;
  void order_on_demand(const std::string& host, std::function<void()> refused) override;
  void release_directory_lock() override { deps_.folder.release_lock(); }

 private:
  void open_certificate_stream();
  void on_stream_bytes(std::string_view bytes);
  [[nodiscard]] Result<void> handle_stream_line(std::string_view line);
  [[nodiscard]] Result<void> apply_secrets(const wire::Json& json);
  void apply_certificate_record(acme::Record record);
  void on_stream_lost(const std::string& why);
  void request_pending_certificates();
  using AcceptedCallback = std::function<void(const acme::HostNameSet& taken)>;
  [[nodiscard]] std::unique_ptr<AsyncOperation> request_certificates(const std::vector<std::string>& hosts,
                                                                     bool is_on_demand,
                                                                     AcceptedCallback on_accepted);
  void save_pending_records();
  void drop_obsolete_records();
  void order_certs_missing_from_log(const ManagedCertificates::Records& all);
  bool can_request_certificates() const {
    return is_up_ && progress_reporter_ != nullptr && progress_reporter_->nodes_support_acme();
  }

  const Dependencies deps_;
  const config::ControlLinkConfig link_;
  const std::unique_ptr<ControlNodeClients> servers_;
  std::shared_ptr<const acme::AcmeSettings> settings_;
  bool prefers_tls_ = false;

  std::size_t server_ = 0;
  std::uint64_t tries_ = 0;  // connection attempts since the stream last made progress
  std::unique_ptr<AsyncOperation> stream_;
  bool is_up_ = false;
  std::string rest_;  // incomplete last line of the stream
  CertificateProgressReporter::StreamPosition position_;
  std::unique_ptr<CertificateProgressReporter>
      progress_reporter_;     // nullptr if the configuration has no `acme`
  std::string logged_error_;  // last logged error, to suppress repeats

  acme::HostNameSet pending_hosts_;  // hosts that the control node has not accepted yet
  std::unique_ptr<AsyncOperation> pending_hosts_request_;
  std::map<std::string, std::unique_ptr<AsyncOperation>> demands_;

  std::string secrets_;  // serialized content of the secrets file
  bool are_secrets_stored_ = true;
  acme::HostNameSet unstored_;

  acme::ExpiryGracePeriod grace_;
  std::int64_t dropped_ms_ = 0;  // Unix time at which an obsolete certificate record was last removed

  // Names of the certificates received from the control plane; cleared when its log is replaced.
  acme::HostNameSet logged_;
  OnDemandCertificateAuthorizer forgotten_gate_;
  // Round-robin cursor of order_certs_missing_from_log(): the last host for which it requested a certificate.
  std::string last_reordered_host_;

  Timer follow_;
  Timer request_timer_;
  Timer store_;
  Timer sweep_;
};

}  // namespace meridian::edge

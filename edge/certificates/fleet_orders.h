#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "config/edge_config.h"
#include "edge/certificates/certificate_source.h"
#include "edge/certificates/demand_gate.h"
#include "edge/certificates/node_roll.h"
#include "edge/control/control_servers.h"

namespace meridian::edge {

// The certificates of an edge of a fleet. Tells the control plane which hosts need one, follows a stream with
// the certificates, their keys and the secret of session tickets, and keeps all of it for a start without a
// control plane. The stream is not that of purges, which viewers may read and neighbours pass on.
class FleetCertificateSource final : public CertificateSource {
 public:
  // Serves what the folder holds.
  FleetCertificateSource(Parts parts, config::ControlLinkConfig link,
                         std::unique_ptr<ControlServers> servers);

  void apply_settings(std::shared_ptr<const acme::Settings> settings, bool prefers_tls) override;
  void order_on_demand(const std::string& host, std::function<void()> refused) override;
  void release_folder() override { deps_.folder.release_lock(); }

 private:
  void open_stream();
  void on_bytes(std::string_view bytes);
  [[nodiscard]] Result<void> handle_stream_line(std::string_view line);
  [[nodiscard]] Result<void> apply_secrets(const wire::Json& json);
  void apply_record(acme::Record record);
  void on_stream_lost(const std::string& why);
  void send_pending_hosts();
  using AcceptedCallback = std::function<void(const acme::Names& taken)>;
  [[nodiscard]] std::unique_ptr<Operation> request_certificates(const std::vector<std::string>& hosts,
                                                                bool is_on_demand,
                                                                AcceptedCallback on_accepted);
  void persist_pending();
  void drop_obsolete_records();
  void reorder_missing_from_log(const ManagedCertificates::Records& all);
  bool can_request_certificates() const {
    return is_up_ && progress_reporter_ != nullptr && progress_reporter_->nodes_support_acme();
  }

  const Parts deps_;
  const config::ControlLinkConfig link_;
  const std::unique_ptr<ControlServers> servers_;
  std::shared_ptr<const acme::Settings> settings_;
  bool prefers_tls_ = false;

  std::size_t server_ = 0;
  std::uint64_t tries_ = 0;  // since the last line
  std::unique_ptr<Operation> stream_;
  bool is_up_ = false;
  std::string rest_;  // the begin of the next line
  CertificateProgressReporter::StreamPosition position_;
  std::unique_ptr<CertificateProgressReporter>
      progress_reporter_;     // nullptr: the configuration has no `acme`
  std::string logged_error_;  // the last complaint

  acme::Names pending_hosts_;  // wanted hosts that the node has not taken yet
  std::unique_ptr<Operation> pending_hosts_request_;
  std::map<std::string, std::unique_ptr<Operation>> demands_;

  std::string secrets_;  // as the folder is to hold them
  bool are_secrets_stored_ = true;
  acme::Names unstored_;

  acme::ExpiryGracePeriod grace_;
  std::int64_t dropped_ms_ = 0;  // when the edge last dropped a record
  acme::Names logged_;           // the held records that the log of this era has sent
  OnDemandAuthorizer forgotten_gate_;
  std::string asked_last_;  // of those that it has not

  Timer follow_;
  Timer request_timer_;
  Timer store_;
  Timer sweep_;
};

}  // namespace meridian::edge

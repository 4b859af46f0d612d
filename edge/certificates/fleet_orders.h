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
class FleetOrders final : public CertificateSource {
 public:
  // Serves what the folder holds.
  FleetOrders(Parts parts, config::ControlLinkConfig link, std::unique_ptr<ControlServers> servers);

  void use(std::shared_ptr<const acme::Settings> settings, bool prefers_tls) override;
  void demand(const std::string& host, std::function<void()> refused) override;
  void let_go() override { parts_.folder.let_go(); }

 private:
  void follow();
  void on_bytes(std::string_view bytes);
  [[nodiscard]] Result<void> take_line(std::string_view line);
  [[nodiscard]] Result<void> take_secrets(const wire::Json& json);
  void take_record(acme::Record record);
  void on_lost(const std::string& why);
  void tell_wishes();
  using Told = std::function<void(const acme::Names& taken)>;
  [[nodiscard]] std::unique_ptr<Operation> wish(const std::vector<std::string>& hosts, bool is_on_demand,
                                                Told told);
  void store();
  void sweep();
  void ask_for_forgotten(const HeldCertificates::Records& all);
  bool may_wish() const { return is_up_ && roll_ != nullptr && roll_->may_ask(); }

  const Parts parts_;
  const config::ControlLinkConfig link_;
  const std::unique_ptr<ControlServers> servers_;
  std::shared_ptr<const acme::Settings> settings_;
  bool prefers_tls_ = false;

  std::size_t server_ = 0;
  std::uint64_t tries_ = 0;  // since the last line
  std::unique_ptr<Operation> stream_;
  bool is_up_ = false;
  std::string rest_;  // the begin of the next line
  NodeRoll::Holding holding_;
  std::unique_ptr<NodeRoll> roll_;  // nullptr: the configuration has no `acme`
  std::string said_;                // the last complaint

  acme::Names untold_;  // wanted hosts that the node has not taken yet
  std::unique_ptr<Operation> telling_;
  std::map<std::string, std::unique_ptr<Operation>> demands_;

  std::string secrets_;  // as the folder is to hold them
  bool are_secrets_stored_ = true;
  acme::Names unstored_;

  acme::ExpiryGrace grace_;
  std::int64_t dropped_ms_ = 0;  // when the edge last dropped a record
  acme::Names logged_;           // the held records that the log of this era has sent
  DemandGate forgotten_gate_;
  std::string asked_last_;  // of those that it has not

  Timer follow_;
  Timer tell_;
  Timer store_;
  Timer sweep_;
};

}  // namespace meridian::edge

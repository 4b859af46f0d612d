#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "control-plane/api/edges/admission_policy.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/observer/health_probe_settings.h"
#include "control-plane/problems/address_problems.h"
#include "control-plane/problems/name_server_roster.h"
#include "control-plane/problems/symptom_folder.h"
#include "control-plane/steering/snapshot.h"
#include "lib/acme/settings.h"
#include "lib/net/loop/blocking_thread.h"

namespace meridian::control {

// The parts of the fleet configuration that the leader's tasks need.
struct FleetSettings {
  std::uint64_t version = 0;
  std::optional<HealthProbeSettings> health;  // nullopt if the fleet configuration has no health block

  // The regions and site classes; nullptr if the fleet configuration has no `steering` block or no regions.
  std::shared_ptr<const steering::SteeringSnapshot> steering;
  std::shared_ptr<const acme::AcmeSettings> acme;  // nullptr if the fleet configuration has no `acme` block
  std::vector<SocketAddress> name_servers;         // the addresses in `steering.name_servers`
  std::vector<DeclaredNameServer> declared_name_servers;
  std::shared_ptr<const OriginsBySite> origins;
  ProbedFleet probed;
  bool has_zone = false;
  bool is_failback_manual = false;
  AdmissionSettings admission;
};

// Parses the fleet configuration whenever a new version has been rolled out to all edges. A version that
// cannot be parsed leaves the settings unchanged. Runs on the log's event loop; parsing happens on `thread`.
class FleetSettingsReader final : private LogObserver {
 public:
  using Changed = std::function<void(const FleetSettings&)>;
  FleetSettingsReader(ClusterLog& log, BlockingThread& thread, Changed changed);
  ~FleetSettingsReader();
  FleetSettingsReader(const FleetSettingsReader&) = delete;
  FleetSettingsReader& operator=(const FleetSettingsReader&) = delete;

 private:
  void on_entries_applied(const std::shared_ptr<const ClusterState>& state,
                          std::span<const LogEntry>) override {
    reload_if_changed(*state);
  }
  void on_state_reloaded(const std::shared_ptr<const ClusterState>& state) override {
    reload_if_changed(*state);
  }
  void reload_if_changed(const ClusterState& state);
  void log_parse_error(const Error& error) const;

  ClusterLog& log_;
  BlockingThread& thread_;
  const Changed changed_;
  std::uint64_t version_ = 0;  // the configuration version parsed last
};

}  // namespace meridian::control

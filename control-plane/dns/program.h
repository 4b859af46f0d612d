#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "config/schema/dns_config.h"
#include "control-plane/dns/address_follower.h"
#include "control-plane/dns/control_heartbeat.h"
#include "control-plane/dns/effective_drains.h"
#include "control-plane/dns/fleet_event_stream.h"
#include "control-plane/dns/former_addresses.h"
#include "control-plane/dns/former_names.h"
#include "control-plane/dns/geo_ip_status.h"
#include "control-plane/dns/http3_monitor.h"
#include "control-plane/dns/join_setup.h"
#include "control-plane/dns/listeners.h"
#include "control-plane/dns/local_drains.h"
#include "control-plane/dns/published_zone.h"
#include "control-plane/dns/region_health_monitor.h"
#include "control-plane/dns/response_rate_limiter.h"
#include "control-plane/dns/soa_serial.h"
#include "control-plane/dns/zone_updater.h"
#include "lib/geo/database_reloader.h"
#include "lib/http/endpoints/page_server.h"
#include "lib/net/loop/retried_writes.h"
#include "lib/nodes/control_node_discovery.h"
#include "lib/stats/registry.h"

namespace meridian::name_server {

// The meridian-dns server. The caller's thread runs the main loop, which serves the admin listener and
// manages zone rebuilds. One more thread answers TCP queries, and the workers answer UDP queries.
class DnsServerProgram {
 public:
  // Performs all initialization that can fail: reads the files, builds the first zone and opens the sockets.
  [[nodiscard]] static Result<std::unique_ptr<DnsServerProgram>> create(
      const config::DnsConfig& config, const std::optional<DnsJoinPlan>& join);
  ~DnsServerProgram();

  // Returns the listening addresses in configuration order, with any kernel-assigned ports filled in.
  const std::vector<SocketAddress>& listen_addresses() const { return listeners_->addresses(); }
  const http::PageServer* admin_server() const { return admin_server_.get(); }
  EventLoop& loop() { return *loop_; }
  // Serves until the loop is stopped.
  void run();
  // Reloads the fleet configuration and the DNS cookie secret. If either cannot be read, its old value stays
  // in use.
  void reload();

 private:
  explicit DnsServerProgram(const config::DnsConfig& config);
  [[nodiscard]] Result<void> init_zone();
  void build_first_zone();
  [[nodiscard]] Result<void> start_health_monitor();
  [[nodiscard]] Result<void> connect_to_control_plane();
  [[nodiscard]] Result<void> open_listeners(bool follows_addresses);
  [[nodiscard]] Result<void> load_cookie_secret();
  void set_fleet_config(config::FleetZoneConfig new_config);
  void keep_former_names(config::FleetZoneConfig& new_config);
  void apply_addresses();
  std::uint32_t advance_soa_serial(std::uint32_t checksum);
  void log_rejected_config(const Error& error);
  // Parses and applies a fleet configuration. Returns false if it is invalid.
  bool apply_control_plane_update(std::string_view text, const std::string& name);
  void apply_control_plane_update(const wire::FleetConfigVersion& new_config);
  void apply_control_plane_update(const std::vector<wire::RegionHealthVerdict>& verdicts);
  void apply_control_plane_update(const std::vector<probe::ObservedEdge>& edges);
  void on_logged_drains(const wire::LoggedDrains& drains);
  void share_zone_version();
  void set_health_verdicts(std::vector<wire::RegionHealthVerdict> verdicts);
  void on_steering_map(const std::shared_ptr<const std::string>& text);
  // Parses and applies the leader's steering map; empty `text` means that there is none.
  [[nodiscard]] Result<void> apply_steering_map(std::string_view text);
  [[nodiscard]] Result<void> start_heartbeat();
  void on_held_state(bool is_held);
  void publish_zone();
  // Returns why the node is not ready, or "" if it is.
  std::string not_ready_reason();
  void report_metrics(stats::MetricSink& scrape) const;

  // Declaration order matters: each member may depend on those above it.
  const config::DnsConfig config_;
  const std::string folder_;  // empty if the name server saves nothing
  std::string name_;          // the one with which the name server has joined, or empty
  std::unique_ptr<stats::MetricsRegistry> registry_;
  std::unique_ptr<EventLoop> loop_;
  std::shared_ptr<const dns::ServerCookies> cookies_;
  std::shared_ptr<const Zone> zone_;
  std::shared_ptr<const dns::EncodedRecordSections> challenges_;
  std::uint64_t zones_accepted_ = 0;
  std::uint64_t zones_refused_ = 0;
  FormerNames former_names_;
  std::vector<dns::DomainName> kept_names_;  // the former names in `zone_config_`
  RemovedNames removed_names_;
  PublishedZone published_;
  ZoneSnapshot previous_zone_;  // retained so that no query thread has to free it
  ResponseRateLimiter limit_;
  SoaSerial serial_;
  std::unique_ptr<RetriedWrites> writes_;
  std::unique_ptr<ZoneUpdater> zones_;
  EffectiveDrains drains_{[this](const auto& drains, bool differ) { zones_->set_drains(drains, differ); }};
  std::unique_ptr<LocalDrains> local_drains_;
  std::shared_ptr<const config::FleetZoneConfig> zone_config_;
  bool is_state_held_ = false;  // see probe::ZoneVersion
  FormerAddresses addresses_;
  std::unique_ptr<DeferredCall> release_addresses_;
  std::unique_ptr<geo::DatabaseReloader> places_;
  std::unique_ptr<GeoIpStatus> geo_status_;
  std::unique_ptr<Http3Monitor> http3_monitor_;
  std::shared_ptr<ControlNodeAddresses> control_nodes_;
  std::unique_ptr<FleetEventStream> stream_;  // nullptr if the fleet configuration comes from a local file
  std::unique_ptr<RegionHealthMonitor> health_monitor_;  // nullptr if this node does not probe regions
  std::unique_ptr<DnsListeners> listeners_;
  std::unique_ptr<AddressFollower> follower_;  // nullptr if the operator has chosen the addresses
  std::unique_ptr<stats::MetricsRegistry::SourceHandle> source_;
  std::unique_ptr<http::PageServer> admin_server_;
  std::unique_ptr<ControlHeartbeat> heartbeat_;  // nullptr without a control plane
  std::unique_ptr<ControlNodeDiscovery> node_discovery_;
};

}  // namespace meridian::name_server

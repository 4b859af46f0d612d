#include <filesystem>

#include "control-plane/dns/control_heartbeat.h"
#include "control-plane/dns/fleet_event_stream.h"
#include "control-plane/dns/region_health_monitor.h"
#include "control-plane/dns/saved_state.h"
#include "control-plane/dns/zone_updater.h"
#include "lib/base/check.h"
#include "lib/base/private_file.h"
#include "tests/health/faults/programs/fleet_document.h"
#include "tests/health/faults/programs/program.h"

namespace meridian::faults {
namespace {

// The parts of name_server::DnsServerProgram that decide on answers, as `meridian-dns --join` sets them up.
class NameServer final : public Program {
 public:
  NameServer(Environment& environment, HostId host, sim::Machine& machine, const std::string& folder)
      : Program(environment, host, machine), folder_(folder) {
    const config::DnsConfig config = make_config();
    zones_.set_input_and_rebuild(client_locations());
    zones_.set_data_folder(folder_);
    const auto nodes = std::make_shared<ControlNodeAddresses>(config.control.value().servers);
    monitor_ =
        name_server::RegionHealthMonitor::create(
            config,
            {.loop = *loop_,
             .is_leader_reachable = [this] { return stream_ != nullptr && stream_->is_leader_reachable(); },
             .changed = [this](auto verdicts) { zones_.set_input_and_rebuild(std::move(verdicts)); },
             .logger = logger(),
             .platform = network_.make_platform(host, *loop_),
             .on_heartbeat_needed =
                 [this] {
                   if (heartbeat_ != nullptr) heartbeat_->send_soon();
                   if (!is_tracing()) return;
                   if (const auto report = monitor_->health_report()) trace_view(report->view);
                 },
             .control_nodes = nodes})
            .value();
    const name_server::SavedControlPlaneState saved = name_server::read_saved_state(folder_).value();
    monitor_->set_leader_verdicts(saved.verdicts);
    monitor_->set_edges(saved.edges);
    set_map(saved.map);
    if (!saved.fleet_config_text.empty()) set_fleet_config();
    stream_ =
        name_server::FleetEventStream::create(*loop_, *config.control, nodes, stream_callbacks(), logger())
            .value();
    const auto make_report = [this] { return build_report(); };
    heartbeat_ = name_server::ControlHeartbeat::create(
                     *loop_, *config.control, nodes, make_report, [](const auto&) {},
                     [this](std::size_t node, auto reports) {
                       monitor_->set_relayed_reports(node, std::move(reports));
                     })
                     .value();
    finish_startup();
  }
  ~NameServer() override { environment_.answers[host_].clear(); }

 private:
  config::DnsConfig make_config() const {
    config::DnsConfig config;
    config.listen.emplace_back().address = machine_.ip();
    config::DnsControlConfig& control = config.control.emplace();
    for (const HostId node : fleet_.control_nodes)
      control.servers.push_back("https://" + fleet_.ip_of(node) + ":" + std::to_string(kControlPort));
    control.data_folder = folder_;
    control.token_file = folder_ + "/token";
    std::filesystem::create_directory(folder_);
    CHECK(write_private_file(control.token_file, kApiToken));
    return config;
  }

  // The clients of each region keep resolving the sites.
  wire::NameServerReport build_report() const {
    wire::NameServerReport report{"", {}, {}, monitor_->health_report()};
    HostSet given;
    for (const Answer& answer : environment_.answers[host_]) given |= answer.edges;
    for (std::size_t region = 0; region < fleet_.regions; ++region) {
      if ((given & fleet_.hosts_in(region)).any())
        report.resolved_regions.push_back(fleet_.place_name(region));
    }
    return report;
  }

  name_server::FleetEventStream::Callbacks stream_callbacks() {
    name_server::FleetEventStream::Callbacks callbacks;
    callbacks.fleet_config = [this](const wire::FleetConfigVersion& version) {
      set_fleet_config();
      CHECK(name_server::save_fleet_config(folder_, *version.text));
    };
    callbacks.verdicts = [this](const auto& verdicts) {
      monitor_->set_leader_verdicts(verdicts);
      CHECK(name_server::save_leader_verdicts(folder_, verdicts));
    };
    callbacks.draining = [this](const auto& drains) { zones_.set_drains(drains.regions); };
    callbacks.map = [this](const std::shared_ptr<const std::string>& text) {
      set_map(text ? *text : "");
      CHECK(name_server::save_steering_map(folder_, text ? *text : ""));
    };
    callbacks.edges = [this](const auto& edges) {
      monitor_->set_edges(edges);
      CHECK(name_server::save_observed_edges(folder_, edges));
    };
    callbacks.own_steering = [this](bool is_own) { zones_.set_own_steering(is_own); };
    return callbacks;
  }

  void set_fleet_config() {
    const auto& zone = fleet_document(environment_.schedule).zone;
    monitor_->set_fleet_config(zone->fleet);
    zones_.set_input_and_rebuild(zone);
  }

  void set_map(const std::string& text) {
    zones_.set_leader_steering_map(text.empty() ? nullptr
                                                : std::make_shared<const steering::SteeringMap>(
                                                      steering::parse_steering_map(text).value()));
  }

  void finish_startup() {
    if (!monitor_->may_answer_queries()) return startup_.arm(50);
    monitor_->wait_for_first_probes();
    zones_.build_first_zone();
  }

  void publish(const name_server::Zone& zone) {
    std::vector<Answer>& answers = environment_.answers[host_];
    const std::vector<Answer> before =
        std::exchange(answers, look_up_all_clients(zone, environment_.schedule));
    std::string changes;
    for (std::size_t i = 0; is_tracing() && i < answers.size(); ++i) {
      if (before.empty() || before[i] != answers[i]) changes += describe(answers[i], fleet_) + "; ";
    }
    if (!changes.empty()) trace("SENDS " + changes);
  }

  const std::string folder_;
  name_server::ZoneUpdater zones_{*loop_, [this](const auto& zone) { publish(*zone); },
                                  name_server::ZoneUpdater::BuildMode::kLoop};
  std::unique_ptr<name_server::RegionHealthMonitor> monitor_;
  std::unique_ptr<name_server::FleetEventStream> stream_;
  std::unique_ptr<name_server::ControlHeartbeat> heartbeat_;
  Timer startup_{*loop_, [this] { finish_startup(); }};
};

}  // namespace

std::unique_ptr<Program> start_name_server(Environment& environment, HostId host, sim::Machine& machine,
                                           const std::string& data_folder) {
  return std::make_unique<NameServer>(environment, host, machine, data_folder);
}

}  // namespace meridian::faults

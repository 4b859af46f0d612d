#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "control-plane/dns/fleet_event_stream.h"
#include "edge/control/event_stream_client.h"
#include "tests/sim/control_node.h"
#include "tests/sim/disk.h"
#include "tests/sim/purger.h"

namespace meridian::sim {

// The fleet's state in plain terms, such as {"config": TEXT, "drain eu": "yes", "edge e1": WEIGHT}.
using FleetView = std::map<std::string, std::string>;

// The real control state and stream client of an edge. Writes to `view` what its subscribers are told.
class FollowingEdge final : private edge::ControlSubscriber {
 public:
  FollowingEdge(EventLoop& loop, SimDisk& disk, const std::vector<std::string>& nodes, FleetView& view)
      : view_(view),
        state_(disk, {.folder = "/state", .journal_bytes = 4096}, sink_),
        servers_(*ControlNodeClients::create(
            loop, resolver_, {std::make_shared<ControlNodeAddresses>(nodes), nullptr, "edge"})),
        stream_(loop, *servers_, state_, {1000, 2000, 500}, [] {}, {}) {
    servers_->set_token(std::string(kAdminToken));
    state_.subscribe(*this);
    state_.load_stored_state();
    stream_.reopen_stream();
  }

  std::uint64_t acknowledged_chain() const { return state_.durable_position().chain; }

 private:
  void on_snapshot(std::uint64_t, const SnapshotSections& sections, bool) override {
    view_.clear();
    config_ = {};
    for (const auto& [name, text] : sections) {
      const wire::Json json = *wire::Json::parse(text);
      if (name == "config") config_ = *wire::FleetConfigVersions::parse(json);
      for (const wire::Json& record : json.items())
        apply(name == "edges" ? "edge" : name == "drains" ? "region-drain" : "", record);
    }
  }

  void on_delta(const wire::ControlStreamEvent& delta) override {
    apply(delta.kind, *wire::Json::parse(delta.body));
  }

  void apply(std::string_view kind, const wire::Json& record) {
    if (kind == "edge")
      view_["edge " + record.find("name")->text()] =
          record.find("removed") != nullptr ? "" : record.find("weight")->text();
    if (kind == "region-drain")
      view_["drain " + record.find("region")->text()] = record.find("draining")->as_bool() ? "yes" : "";
    if (wire::FleetConfigVersions::handles_entry_kind(kind)) CHECK(config_.apply_log_entry(kind, record));
    view_["config"] = config_.stable_version() == nullptr ? "" : *config_.stable_version()->text;
    view_["canary"] = config_.rollout() == nullptr ? "" : *config_.rollout()->config_version.text;
  }

  FleetView& view_;
  wire::FleetConfigVersions config_;
  edge::PurgeIndex purges_{edge::PurgeIndex::Options{100, 1}};
  edge::PurgeIndexSink sink_{purges_};
  edge::ControlState state_;
  Literals resolver_;
  std::unique_ptr<ControlNodeClients> servers_;
  edge::EventStreamClient stream_;
};

// The real event stream of a name server. Writes the configuration and the drains to `view`.
inline std::unique_ptr<name_server::FleetEventStream> follow_as_name_server(
    EventLoop& loop, const std::string& folder, const std::vector<std::string>& nodes, FleetView& view) {
  config::DnsControlConfig config;
  config.servers = nodes;
  config.data_folder = folder;
  config.token_file = folder + "/token";
  config.timeout_ms = 1000;
  config.silence_ms = 2000;
  config.retry_ms = 500;
  const auto ignore = [](const auto&) {};
  const auto set_drains = [&view](const wire::LoggedDrains& drains) {
    std::erase_if(view, [](const auto& each) { return each.first.starts_with("drain"); });
    for (const auto& [region, drain] : drains.regions) view["drain " + region] = "yes";
  };
  return *name_server::FleetEventStream::create(
      loop, config, std::make_shared<ControlNodeAddresses>(nodes),
      {.fleet_config = [&view](const wire::FleetConfigVersion& version) { view["config"] = *version.text; },
       .verdicts = ignore,
       .draining = set_drains,
       .map = ignore,
       .edges = ignore},
      {});
}

}  // namespace meridian::sim

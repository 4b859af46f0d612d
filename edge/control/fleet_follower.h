#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "config/fleet_config.h"
#include "edge/control/control_state.h"
#include "lib/wire/fleet_config.h"

namespace meridian::edge {

// The configuration that the control plane wants this edge to run: a version of the fleet's document, and the
// other edges. Immutable.
struct FleetConfigOverlay {
  wire::FleetConfigVersion document;  // version 0: there is none yet
  std::string self;
  std::string region;  // of this edge
  std::vector<config::FleetMember> members;

  bool has_document() const { return document.version != 0; }
};
// Whether both result in the same configuration.
bool is_same_overlay(const FleetConfigOverlay& a, const FleetConfigOverlay& b);

// Combines the events about the configuration and the edges into the configuration that this edge must run,
// and reports when that changes. On the thread of the control state; owns nothing else.
class FleetConfigTracker final : public ControlSubscriber {
 public:
  using Changed = std::function<void(std::shared_ptr<const FleetConfigOverlay>)>;
  // `self` and `region` from the edge's own file. A region that was given to `meridian edge add` takes
  // precedence.
  FleetConfigTracker(std::string self, std::string region, Changed changed)
      : self_(std::move(self)), region_(std::move(region)), changed_(std::move(changed)) {}

  void on_snapshot(std::uint64_t seq, const SnapshotSections& members, bool is_other_history) override;
  void on_delta(const wire::Event& delta) override;

 private:
  struct Edge {
    config::FleetMember member;
    std::vector<wire::Label> labels;
    bool draining = false;
    bool takes_keys = false;
  };
  // `time_ms`: of the entry that says this; 0 for a snapshot.
  void apply_edge_record(const wire::Json& json, std::int64_t time_ms);
  void recompute_overlay();

  const std::string self_;
  const std::string region_;
  const Changed changed_;
  wire::FleetConfig fleet_;
  std::map<std::string, Edge> edges_;
  std::shared_ptr<const FleetConfigOverlay> last_overlay_;
};

}  // namespace meridian::edge

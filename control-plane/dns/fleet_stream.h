#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/dns_config.h"
#include "lib/http/client.h"
#include "lib/net/event_loop.h"
#include "lib/probe/observed_edges.h"
#include "lib/steering/draining_regions.h"
#include "lib/wire/event_lines.h"
#include "lib/wire/fleet_config.h"
#include "lib/wire/logged_map.h"
#include "lib/wire/verdict.h"

namespace meridian::name_server {

// Follows the fleet's document and the health of its regions at the control plane (see lib/wire/event.h).
// When a node is silent, it asks the next one; until one answers, the owner keeps using the last state. On
// one loop.
class FleetEventStream {
 public:
  struct Callbacks {
    // Each version that all edges may run.
    std::function<void(const wire::FleetConfigVersion&)> document;
    // All that hold now, whenever one changes.
    std::function<void(const std::vector<wire::Verdict>&)> verdicts;
    // The names of all regions that an operator drains, or whose edges all drain, whenever these change.
    std::function<void(const std::vector<std::string>&)> draining;
    // The text of the leader's map (lib/steering), whenever it changes; nullptr: the log has none.
    std::function<void(const std::shared_ptr<const std::string>&)> map;
    // The edges that take part in observing, whenever an edge changes.
    std::function<void(const std::vector<probe::ObservedEdge>&)> edges;
  };
  using Say = std::function<void(const std::string&)>;
  [[nodiscard]] static Result<std::unique_ptr<FleetEventStream>> create(
      EventLoop& loop, const config::DnsControlConfig& config, Callbacks callbacks, Say say);
  FleetEventStream(const FleetEventStream&) = delete;
  FleetEventStream& operator=(const FleetEventStream&) = delete;

  // Whether a node sends events.
  bool is_up() const { return is_up_; }
  // Whether the node reaches its store too. Else there may be no leader, and the last events may be old.
  bool is_leader_reachable() const { return is_up_ && is_current_; }
  // The time of the log entry that is being passed to `Take`, which is the same on all nodes. Returns nullopt
  // for a snapshot.
  std::optional<std::int64_t> entry_time_ms() const { return entry_time_ms_; }

 private:
  FleetEventStream(EventLoop& loop, const config::DnsControlConfig& config, Callbacks callbacks, Say say);
  [[nodiscard]] Result<void> open();
  void connect();
  void on_response_head(const http::ResponseHead& head);
  void on_bytes(std::string_view bytes);
  [[nodiscard]] Result<void> handle_event(const wire::Event& event);
  [[nodiscard]] Result<void> apply_snapshot(const wire::Event& snapshot);
  [[nodiscard]] Result<void> apply_delta(const wire::Event& delta);
  void apply_entry(std::string_view kind, const wire::Json& entry);
  void apply_verdict(const wire::Json& json);
  void notify_config();
  void notify_verdicts();
  void apply_edge_record(const wire::Json& record);
  void notify_edges();
  void notify_draining();
  void notify_steering_map();
  void disconnect_and_retry(const std::string& why);

  EventLoop& loop_;
  const config::DnsControlConfig config_;
  const Callbacks callbacks_;
  const Say say_;
  std::string fields_;
  std::unique_ptr<Resolver> resolver_;
  std::vector<std::unique_ptr<http::Client>> nodes_;
  std::size_t node_ = 0;     // that is asked
  std::uint64_t tries_ = 0;  // since a node last answered
  std::string last_logged_error_;
  bool is_up_ = false;
  bool is_current_ = true;  // the node, when it last said so
  // The position in the log, and what the document is there. Each stream begins with a snapshot.
  bool has_position_ = false;
  std::uint64_t seq_ = 0;
  std::uint64_t chain_ = 0;
  std::optional<std::int64_t> entry_time_ms_;
  wire::FleetConfig fleet_;
  std::map<std::string, wire::Verdict> verdicts_;  // by region
  steering::DrainingRegions draining_;
  probe::ObservedEdges edges_;
  std::optional<std::vector<probe::ObservedEdge>> notified_edges_;
  std::optional<std::vector<std::string>> drained_;  // as they were last told
  wire::SteeringMapAssembler map_;
  std::shared_ptr<const std::string> notified_map_;  // the text that was last told
  bool has_notified_map_ = false;
  std::string notified_config_digest_;  // digest of the last document
  std::unique_ptr<wire::EventStreamParser> lines_;
  std::unique_ptr<Operation> stream_;
  Timer retry_;
};

}  // namespace meridian::name_server

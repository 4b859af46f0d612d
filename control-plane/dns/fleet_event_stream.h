#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/schema/dns_config.h"
#include "lib/base/logger.h"
#include "lib/net/loop/event_loop.h"
#include "lib/net/loop/retried_writes.h"
#include "lib/nodes/control_node_clients.h"
#include "lib/probe/observed_edges.h"
#include "lib/recovery/hold_reporter.h"
#include "lib/recovery/retained_state.h"
#include "lib/steering/draining_regions.h"
#include "lib/wire/event_stream_parser.h"
#include "lib/wire/fleet_config.h"
#include "lib/wire/region_drain.h"
#include "lib/wire/steering_map_assembler.h"
#include "lib/wire/verdict.h"

namespace meridian::name_server {

// Subscribes to the control plane's event stream for the fleet configuration and region health (see
// lib/wire/event.h). Fails over to the next control node if the current one goes silent. Until a node
// responds, the name server keeps using the last state. Runs on one event loop.
class FleetEventStream {
 public:
  struct Callbacks {
    // Called for each configuration version that has been released to all edges.
    std::function<void(const wire::FleetConfigVersion&)> fleet_config;
    // Called with all current region health verdicts whenever one changes.
    std::function<void(const std::vector<wire::RegionHealthVerdict>&)> verdicts;
    // Called for each snapshot and each change, with the regions that are drained, or whose edges all are.
    std::function<void(const wire::LoggedDrains&)> draining;
    // Called with the leader's serialized steering map (lib/steering) whenever it changes; nullptr if the log
    // has no map.
    std::function<void(const std::shared_ptr<const std::string>&)> map;
    // Called with the edges that take part in health probing, whenever an edge changes.
    std::function<void(const std::vector<probe::ObservedEdge>&)> edges;
    // Called with true before the map of a restored log arrives, and with false once no newer state is held.
    std::function<void(bool)> own_steering = [](bool) {};
  };
  [[nodiscard]] static Result<std::unique_ptr<FleetEventStream>> create(
      EventLoop& loop, const config::DnsControlConfig& config,
      std::shared_ptr<ControlNodeAddresses> addresses, Callbacks callbacks, Logger logger);
  FleetEventStream(const FleetEventStream&) = delete;
  FleetEventStream& operator=(const FleetEventStream&) = delete;

  // Returns true while a control node is sending events.
  bool is_connected() const { return is_connected_; }
  // Returns true if a control node is connected and can write to the log. Otherwise no leader may be able to
  // act, and the last events may be stale.
  bool is_leader_reachable() const { return is_connected_ && is_current_; }
  // Returns the timestamp of the log entry being passed to the callbacks, which is the same on all nodes.
  // Returns nullopt for a snapshot.
  std::optional<std::int64_t> current_entry_time_ms() const { return current_entry_time_ms_; }

 private:
  FleetEventStream(EventLoop& loop, const config::DnsControlConfig& config, Callbacks callbacks,
                   Logger logger);
  [[nodiscard]] Result<void> open(std::shared_ptr<ControlNodeAddresses> addresses);
  void connect();
  void on_response_head(const http::ResponseHead& head);
  void on_bytes(std::string_view bytes);
  [[nodiscard]] Result<void> handle_event(const wire::ControlStreamEvent& event);
  [[nodiscard]] Result<void> apply_snapshot(const wire::ControlStreamEvent& snapshot);
  [[nodiscard]] Result<void> apply_delta(const wire::ControlStreamEvent& delta);
  recovery::HistoryMark history_mark() const { return retained_.mark_at(era_, seq_, chain_); }
  // Returns the snapshot's state with the held records in place of the logged ones.
  [[nodiscard]] Result<wire::Json> filter_snapshot(const wire::ControlStreamEvent& snapshot);
  void save_and_report_retained_state();
  void on_hold_answer(const recovery::HoldAnswer& answer);
  void apply_log_entry(std::string_view kind, const wire::Json& entry);
  void apply_verdict(const wire::Json& json);
  void notify_config_changed();
  void apply_drain_record(const wire::Json& record);
  void apply_edge_record(const wire::Json& record);
  void notify_state();
  void disconnect_and_retry(const std::string& why);

  EventLoop& loop_;
  const config::DnsControlConfig config_;
  const Callbacks callbacks_;
  const Logger logger_;
  std::unique_ptr<Resolver> resolver_;
  std::unique_ptr<ControlNodeClients> nodes_;
  std::size_t node_ = 0;     // index of the control node in use
  std::uint64_t tries_ = 0;  // connection attempts since a control node last responded
  std::string last_logged_error_;
  std::int64_t connected_ms_ = 0;  // when the current stream was requested
  bool is_connected_ = false;
  bool is_current_ = true;  // whether the control node last reported that it can write to the log

  // True once the stream's initial snapshot has arrived. Until then `era_`, `seq_` and `chain_` are the
  // position that an earlier stream has reached.
  bool has_position_ = false;
  std::uint64_t seq_ = 0;
  std::uint64_t chain_ = 0;
  std::uint64_t era_ = 0;
  bool is_lost_ = false;  // the node's log lacks that position
  recovery::RetainedState retained_;
  bool has_unsaved_records_ = false;
  bool has_unsaved_config_ = false;
  std::unique_ptr<recovery::HoldReporter> hold_reporter_;
  std::optional<std::int64_t> current_entry_time_ms_;
  wire::FleetConfigVersions fleet_;
  std::map<std::string, wire::RegionHealthVerdict> verdicts_;  // keyed by region name
  steering::DrainingRegions draining_;
  wire::Drains ordered_;  // the kinds of those that have a drain entry
  probe::ObservedEdges edges_;
  wire::SteeringMapAssembler map_;
  // The values that were last passed to the callbacks.
  std::optional<std::vector<wire::RegionHealthVerdict>> notified_verdicts_;
  std::optional<wire::Drains> notified_draining_;
  std::optional<std::vector<probe::ObservedEdge>> notified_edges_;
  std::optional<std::shared_ptr<const std::string>> notified_map_;
  std::string notified_config_digest_;
  std::unique_ptr<wire::EventStreamParser> lines_;
  std::unique_ptr<AsyncOperation> stream_;
  RetriedWrites writes_{loop_, logger_};
  Timer notify_{loop_, [this] { notify_state(); }};
  Timer retry_;
};

}  // namespace meridian::name_server

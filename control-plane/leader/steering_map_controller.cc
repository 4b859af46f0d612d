#include "control-plane/leader/steering_map_controller.h"

#include <algorithm>
#include <array>
#include <utility>

#include "control-plane/steering/next_map.h"
#include "control-plane/steering/region_events.h"
#include "lib/steering/draining_regions.h"

namespace meridian::control {
namespace {

using steering::SteeringMap;
using steering::SteeringSnapshot;

// Returns true if an entry of this kind may change the steering map. Configuration changes arrive through
// set_fleet_inputs() instead.
bool affects_steering(const LogEntry& entry) {
  constexpr std::array<std::string_view, 4> kKinds = {"verdict", wire::kRegionDrainKind, "edge", "leader"};
  return std::find(kKinds.begin(), kKinds.end(), entry.kind) != kKinds.end();
}

// Returns the regions that an operator is draining, or whose edges are all draining.
wire::Drains find_drains(const ClusterState& state) {
  meridian::steering::DrainingRegions regions;
  for (const auto& [name, edge] : state.membership().edges()) {
    if (edge.has_joined()) regions.set_edge(name, edge.region, edge.draining);
  }
  wire::Drains drains;
  for (const std::string& region : regions.region_names()) drains.try_emplace(region);
  for (const auto& [region, record] : state.steering_state().drains())
    drains[region] = {record.drain.at_once, record.drain.is_withheld};
  return drains;
}

}  // namespace

SteeringMap current_steering_map(const std::shared_ptr<const std::string>& logged,
                                 const SteeringSnapshot& now) {
  if (logged != nullptr) {
    // Use the steering map stored in the log, but remove the regions that are dead in `now`. They may have
    // died after that map was computed.
    if (const Result<SteeringMap> read = meridian::steering::parse_steering_map(*logged))
      return steering::remove_dead_regions(*read, now);
  }
  return steering::compute_next_steering_map(SteeringMap(), now);
}

SteeringMapController::SteeringMapController(EventLoop& loop, ClusterLog& log,
                                             const LeaderElection& leadership,
                                             const ClientLoadAggregator& load, BlockingThread* thread)
    : loop_(loop), log_(log), leadership_(leadership), load_(load), thread_(thread), timer_(loop, [this] {
        recompute_if_needed();
      }) {
  log_.add_observer(*this);
}

SteeringMapController::~SteeringMapController() { log_.remove_observer(*this); }

void SteeringMapController::set_fleet_inputs(FleetInputs fleet) {
  fleet_ = std::move(fleet);
  timer_.cancel();
  schedule_recompute();
}

SteeringSnapshot SteeringMapController::current_steering_inputs() const {
  const ClusterState& state = *log_.state();
  SteeringSnapshot now = *fleet_.regions;
  now.now_ms = loop_.wall_ms();
  if (fleet_.has_health) {
    for (const auto& [region, kept] : state.region_health_verdicts().verdicts_by_region())
      steering::apply_health_verdict(kept.verdict, now);
  }
  steering::apply_drains(find_drains(state), now);
  load_.measured_client_load().apply_to_snapshot(now);
  return now;
}

void SteeringMapController::on_entries_applied(const std::shared_ptr<const ClusterState>&,
                                               std::span<const LogEntry> entries) {
  if (std::any_of(entries.begin(), entries.end(), affects_steering)) schedule_recompute();
}

void SteeringMapController::schedule_recompute() {
  has_changed_ = true;
  if (!is_enabled()) return;
  const std::int64_t rest_ms = computed_ms_ + kStepMs - loop_.now_ms();
  timer_.arm(std::clamp<std::int64_t>(rest_ms, 1, kStepMs));
}

void SteeringMapController::recompute_if_needed() {
  timer_.arm(kStepMs);
  if (!leadership_.can_write_as_leader()) {
    // This node cannot act as leader, so discard the map that it computed. If it leads again, it must start
    // from the map stored in the log.
    map_ = nullptr;
    has_changed_ = true;
    return;
  }
  has_changed_ = has_changed_ || std::exchange(seen_load_, load_.update_count()) != load_.update_count();
  if (is_busy_ || (is_settled_ && !has_changed_)) return;
  is_busy_ = true;
  has_changed_ = false;
  computed_ms_ = loop_.now_ms();
  CachedLogMap logged = logged_;
  if (const auto& text = log_.state()->steering_state().steering_map_assembler().text(); text != logged.text)
    logged = {text, nullptr};
  const SteeringSnapshot now = current_steering_inputs();
  const SharedMap before = brief_outages_.choose_previous_map(
      map_, now, std::bind_front(&ClientLoadAggregator::edges_of, &load_), load_.request_rate());
  const auto work = [logged, before, now] { return compute_map(logged, before, now); };
  if (thread_ == nullptr) return on_map_computed(work());
  thread_->submit_job(work, [this](ComputeResult made) { on_map_computed(std::move(made)); });
}

SteeringMapController::ComputeResult SteeringMapController::compute_map(CachedLogMap logged,
                                                                        const SharedMap& before,
                                                                        const SteeringSnapshot& now) {
  if (logged.map == nullptr && logged.text != nullptr) {
    // Treat a map in a later release's format as absent.
    if (Result<SteeringMap> read = meridian::steering::parse_steering_map(*logged.text))
      logged.map = std::make_shared<const SteeringMap>(*std::move(read));
  }
  const SteeringMap none;
  const SteeringMap& from = before != nullptr ? *before : logged.map != nullptr ? *logged.map : none;
  ComputeResult made;
  made.map = std::make_shared<const SteeringMap>(steering::compute_next_steering_map(from, now));
  made.is_settled = steering::has_map_converged(from, *made.map, now);
  if (logged.map == nullptr || !steering::have_same_routing(*logged.map, *made.map))
    made.entries = wire::SteeringMapAssembler::make_entry_payloads(serialize_steering_map(*made.map));
  made.logged = std::move(logged);
  return made;
}

void SteeringMapController::on_map_computed(ComputeResult made) {
  is_busy_ = false;
  logged_ = std::move(made.logged);
  if (!leadership_.can_write_as_leader() || !is_enabled()) return;
  map_ = std::move(made.map);
  is_settled_ = made.is_settled;
  if (!made.entries.empty()) append_map_entries(std::move(made.entries));
}

void SteeringMapController::append_map_entries(std::vector<std::string> entries) {
  is_busy_ = true;
  entries_in_flight_ = entries.size();
  for (std::string& payload : entries) {
    LogCommand command;
    command.kind = wire::SteeringMapAssembler::kKind;
    command.payload = std::move(payload);
    command.author = log_.local_node_name();
    command.epoch = leadership_.epoch();
    log_.append(std::move(command), [this](const Result<AppendReceipt>& receipt) {
      // If the append failed, mark the map as changed, so that the next check writes it again.
      if (!receipt) has_changed_ = true;
      if (--entries_in_flight_ > 0) return;
      is_busy_ = false;
      if (receipt) ++maps_written_;
    });
  }
}

}  // namespace meridian::control

#include "control-plane/leader/rollout_controller.h"

#include <utility>

#include "control-plane/cluster/config_versions.h"
#include "lib/base/logger.h"

namespace meridian::control {
namespace {

// The reasons of edges and of the leader, and the messages of other authors, may concern any site.
std::string_view visible_reason(std::string_view text, const ApiToken& caller) {
  return caller.is_site_scoped() && !text.empty() ? "the details need a token for the whole fleet" : text;
}

void write_edges(std::span<const RolloutEdgeStatus> edges, const wire::FleetConfigVersions& fleet,
                 const RolloutEvaluator& core, std::int64_t now_ms, const ApiToken& caller,
                 wire::JsonWriter& to) {
  to.key("edges").begin_array();
  for (const RolloutEdgeStatus& edge : edges) {
    const wire::FleetConfigVersion* const wanted = fleet.version_for_edge(edge.region, edge.labels);
    to.begin_object().key("name").string(edge.name).key("region").string(edge.region);
    to.key("wanted").number(wanted == nullptr ? 0 : wanted->version);
    to.key("silent").boolean(core.has_stopped_reporting(now_ms, edge));
    if (edge.is_drained) to.key("drained").boolean(true);
    if (edge.report && edge.report->draining) to.key("stopping").boolean(true);
    if (edge.report) to.key("version").number(edge.report->config_version);
    if (edge.report && edge.report->refused) {
      to.key("refused").begin_object().key("version").number(edge.report->refused->version);
      to.key("why").string(visible_reason(edge.report->refused->why, caller)).end_object();
    }
    to.end_object();
  }
  to.end_array();
}

void write_progress(const StageProgress& progress, wire::JsonWriter& to) {
  to.key("progress")
      .begin_object()
      .key("edges")
      .number(progress.edges)
      .key("running")
      .number(progress.running);
  to.key("silent").number(progress.silent).key("waiting_for").begin_array();
  for (const std::string& name : progress.waiting_for) to.string(name);
  to.end_array()
      .key("requests")
      .number(progress.errors.requests)
      .key("errors")
      .number(progress.errors.errors);
  to.key("crashes").number(progress.crashes);
  if (progress.compared_ppm) to.key("compared_ppm").number(*progress.compared_ppm);
  to.end_object();
}

std::string_view rollout_state_name(const ConfigHistory& config) {
  const wire::Rollout* const rollout = config.current_fleet_config().rollout();
  if (rollout != nullptr) return rollout->is_halted ? "halted" : "rolling-out";
  if (config.newest() == nullptr) return "none";
  return config.newest()->restores != 0 ? "rolled-back" : "finished";
}

}  // namespace

RolloutController::RolloutController(EventLoop& loop, ClusterLog& log, const LeaderElection& leadership,
                                     std::int64_t silent_ms, Edges edges)
    : loop_(loop),
      log_(log),
      leadership_(leadership),
      edges_(std::move(edges)),
      evaluator_(silent_ms),
      timer_(loop, [this] { evaluate_rollout(); }) {
  timer_.arm(kTickMs);
}

void RolloutController::evaluate_rollout() {
  timer_.arm(kTickMs);
  const std::vector<RolloutEdgeStatus> edges = edges_();
  const std::int64_t now_ms = loop_.clock().mono_ms();
  evaluator_.record_reports(now_ms, edges);
  const RolloutDecision decision =
      evaluator_.decide_next_step(now_ms, log_.state()->config_history().current_fleet_config(), edges);
  const bool may_act = leadership_.is_leader() && log_.is_up_to_date() && !appending_;
  if (may_act && decision.kind != RolloutDecision::Kind::kNone) apply_decision(decision);
}

void RolloutController::apply_decision(const RolloutDecision& decision) {
  using Kind = RolloutDecision::Kind;
  const ConfigHistory& config = log_.state()->config_history();
  const wire::FleetConfigVersions& fleet = config.current_fleet_config();
  const std::uint64_t version = fleet.rollout()->config_version.version;
  if (decision.kind == Kind::kRollBack) {
    const ConfigVersion* const to = config.find_version(fleet.stable_version()->version);
    if (to == nullptr || to->text == nullptr) return;
    process_logger().warning("version " + std::to_string(version) + " is rolled back: " + decision.why);
    ++counts_.rollbacks;
    appending_ = true;
    LogCommand like;
    like.author = log_.local_node_name();
    like.epoch = leadership_.epoch();
    append_config(
        log_, like,
        make_rollback_entry(config, *to, "version " + std::to_string(version) + ": " + decision.why),
        [this](const Result<AppendReceipt>&) { appending_ = false; });
    return;
  }
  wire::RolloutLogEntry entry;
  entry.version = version;
  entry.step = decision.kind == Kind::kStage  ? wire::RolloutStep::kStage
               : decision.kind == Kind::kHalt ? wire::RolloutStep::kHalt
                                              : wire::RolloutStep::kFinish;
  if (decision.kind == Kind::kStage) entry.stage = fleet.rollout()->stage + 1;
  entry.baseline_ppm = decision.baseline_ppm;
  entry.halt_reason = decision.why;
  (decision.kind == Kind::kHalt ? counts_.halts : counts_.stages) += 1;
  append_rollout_entry(std::move(entry));
}

void RolloutController::append_rollout_entry(wire::RolloutLogEntry entry) {
  LogCommand command;
  command.kind = "rollout";
  command.payload = serialize(entry);
  command.author = log_.local_node_name();
  command.epoch = leadership_.epoch();
  appending_ = true;
  // Ignore a failed append; the rollout is evaluated again at the next timer tick.
  log_.append(std::move(command), [this](const Result<AppendReceipt>&) { appending_ = false; });
}

std::string RolloutController::status_json(const ApiToken& caller) const {
  const ConfigHistory& config = log_.state()->config_history();
  const wire::FleetConfigVersions& fleet = config.current_fleet_config();
  const std::int64_t now_ms = loop_.clock().mono_ms();
  const std::vector<RolloutEdgeStatus> edges = edges_();
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object()
      .key("version")
      .number(fleet.latest_version_number())
      .key("state")
      .string(rollout_state_name(config));
  writer.key("stable").number(fleet.stable_version() == nullptr ? 0 : fleet.stable_version()->version);
  if (const ConfigVersion* const newest = config.newest()) {
    const bool is_own = newest->author == caller.name && newest->restores == 0;
    writer.key("message").string(is_own ? std::string_view(newest->message)
                                        : visible_reason(newest->message, caller));
    if (newest->restores != 0) writer.key("restores").number(newest->restores);
  }
  if (const wire::Rollout* const rollout = fleet.rollout()) {
    if (rollout->is_halted) writer.key("why").string(visible_reason(rollout->halt_reason, caller));
    writer.key("stage").number(rollout->stage).key("stages").begin_array();
    for (const wire::RolloutStage& stage : rollout->plan.stages) {
      writer.begin_object().key("stage").string(describe_stage(stage)).key("wait_ms").integer(stage.wait_ms);
      writer.end_object();
    }
    writer.end_array().key("waited_ms").integer(evaluator_.healthy_duration_ms(now_ms));
    write_progress(evaluator_.current_stage_progress(now_ms, *rollout, edges), writer);
  }
  write_edges(edges, fleet, evaluator_, now_ms, caller, writer);
  writer.end_object();
  return text;
}

}  // namespace meridian::control

#include "control-plane/api/configuration/config_change.h"

#include <algorithm>
#include <cmath>
#include <memory>

#include "config/fleet/fleet_diff.h"
#include "config/fleet/lost_hosts.h"
#include "config/fleet/origin_addresses.h"
#include "config/fleet/recent_fleet_configs.h"
#include "control-plane/api/configuration/lost_addresses.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::control {
namespace {

// Maximum size of a rollout plan as JSON. The plan and the last chunk of the configuration text must fit in
// one cluster log entry together.
constexpr std::size_t kMaxPlanBytes = std::size_t{16} * 1024;

wire::JsonLimits body_limits() {
  wire::JsonLimits limits;
  limits.bytes = 8 * wire::kMaxFleetConfigBytes;
  return limits;
}

// Checks that the cluster log would accept the rollout plan. Otherwise a rejection by the log would be
// misreported as a version conflict.
Result<void> check_plan(const wire::RolloutPlan& plan) {
  std::string text;
  wire::JsonWriter writer(text);
  write(plan, writer);
  if (text.size() > kMaxPlanBytes)
    return fail(ErrorCode::kInvalid, ErrorSource::kClient,
                "the stages are too large: " + std::to_string(text.size()) + " bytes as JSON, of at most " +
                    std::to_string(kMaxPlanBytes));
  const Result<wire::Json> json = wire::Json::parse(text);
  if (!json) return Failure(json.error());
  const Result<wire::RolloutPlan> read = wire::parse_rollout_plan(*json, "");
  return read ? Result<void>() : Failure(read.error());
}

// Maximum total size of the changed keys listed in a plan response. It is limited because a slow client keeps
// the whole response in memory.
constexpr std::size_t kMaxListedKeyBytes = std::size_t{8} * 1024 * 1024;

// Writes one change as JSON. `budget` is the number of bytes left for listing keys.
void write_change(const config::FleetConfigChange& change, std::size_t& budget, wire::JsonWriter& to) {
  constexpr std::size_t kSyntaxBytes = 34;
  to.begin_object().key("part").string(change.part).key("name").string(change.name);
  to.key("change").string(name_of(change.kind)).key("keys").begin_array();
  std::size_t omitted = change.is_over_budget ? 1 : 0;
  for (const config::ConfigKeyChange& key : change.keys) {
    budget -= std::min(budget, kSyntaxBytes + key.key.size() + key.before.size() + key.after.size());
    if (budget == 0) {
      ++omitted;
      continue;
    }
    to.begin_object().key("key").string(key.key).key("before").string(key.before);
    to.key("after").string(key.after).end_object();
  }
  to.end_array();
  if (omitted > 0) to.key("omitted_keys").number(omitted);
  to.end_object();
}

}  // namespace

std::shared_ptr<const config::FleetConfig> share_stored_fleet_config(const ConfigVersion* version) {
  if (version != nullptr && version->text != nullptr) {
    config::Warnings unread;
    auto read = config::parse_shared_fleet_config(*version->text,
                                                  "version " + std::to_string(version->number), unread);
    if (read) return *std::move(read);
  }
  return std::make_shared<const config::FleetConfig>();
}

config::FleetConfig parse_stored_fleet_config(const ConfigVersion* version) {
  return *share_stored_fleet_config(version);
}

Failure unknown_name_error(const std::string& sentence, const std::set<std::string>& known) {
  constexpr std::size_t kMaxShown = 20;
  std::string all;
  std::size_t count = 0;
  for (const std::string& each : known) {
    if (++count <= kMaxShown) all.append(all.empty() ? "" : ", ").append(each);
  }
  if (count > kMaxShown) all += " and " + std::to_string(count - kMaxShown) + " more";
  return fail(ErrorCode::kInvalid, ErrorSource::kClient,
              sentence + "; there are: " + (all.empty() ? "none" : all));
}

Result<ConfigRequest> parse_config_request(std::string_view body) {
  const Result<wire::Json> json = wire::Json::parse(body, body_limits());
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "");
  ConfigRequest request;
  request.document = fields.read_string("document", 1, wire::kMaxFleetConfigBytes);
  request.message = fields.read_string_or("message", "", wire::kMaxMessageBytes);
  if (fields.has_member("error_budget_ppm"))
    request.error_budget_ppm = fields.read_number("error_budget_ppm", 1'000'000);
  const wire::Json* const stages =
      fields.has_member("stages") ? fields.read_array("stages", wire::kMaxStages - 1) : nullptr;
  for (std::size_t i = 0; stages != nullptr && i < stages->items().size(); ++i) {
    Result<wire::RolloutStage> stage =
        wire::parse_rollout_stage(stages->items()[i], "stages[" + std::to_string(i) + "]");
    if (!stage) return Failure(stage.error());
    request.stages.push_back(*std::move(stage));
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return request;
}

Result<RollbackRequest> parse_rollback_request(std::string_view body) {
  RollbackRequest request;
  if (body.empty()) return request;
  const Result<wire::Json> json = wire::Json::parse(body);
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "");
  request.to = fields.read_number_or("to", 0);
  request.message = fields.read_string_or("message", "", wire::kMaxMessageBytes);
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return request;
}

Result<wire::RolloutPlan> build_rollout_plan(const ConfigRequest& request,
                                             const config::FleetConfig& document) {
  const config::RolloutConfig& rollout = document.rollout;
  wire::RolloutPlan plan;
  plan.error_budget_ppm = request.error_budget_ppm.value_or(
      static_cast<std::uint64_t>(std::llround(rollout.error_budget * 1'000'000)));
  plan.min_requests = rollout.least_requests;
  plan.apply_timeout_ms = rollout.apply_timeout_ms;
  plan.stages = request.stages;
  for (std::size_t i = 0; request.stages.empty() && i < rollout.stages.size(); ++i) {
    const config::RolloutStageConfig& from = rollout.stages[i];
    wire::RolloutStage& stage = plan.stages.emplace_back();
    stage.regions = from.regions;
    stage.wait_ms = from.wait_ms;
    for (const std::string& label : from.labels) {
      const std::size_t equals = label.find('=');
      stage.labels.emplace_back(label.substr(0, equals), label.substr(equals + 1));
    }
  }
  if (plan.stages.empty() || !plan.stages.back().includes_all_edges()) plan.stages.emplace_back();
  const auto first_all =
      std::find_if(plan.stages.begin(), plan.stages.end(),
                   [](const wire::RolloutStage& stage) { return stage.includes_all_edges(); });
  if (first_all + 1 != plan.stages.end())
    return fail(ErrorCode::kInvalid, ErrorSource::kClient, "only the last stage may select all edges");
  if (const auto checked = check_plan(plan); !checked) return Failure(checked.error());
  return plan;
}

std::string label_text(const std::string& label, const std::string& value) {
  return std::string(label).append("=").append(value);
}

Result<void> validate_rollout_stages(const wire::RolloutPlan& plan, const config::FleetConfig& document,
                                     const Membership::Edges& edges) {
  std::set<std::string> regions;
  std::set<std::string> labels;
  for (const config::FleetRegionConfig& region : document.regions) regions.insert(region.name);
  for (const auto& [name, edge] : edges) {
    regions.insert(edge.region);
    for (const auto& [label, value] : edge.labels) labels.insert(label_text(label, value));
  }
  for (std::size_t i = 0; i < plan.stages.size(); ++i) {
    const std::string path = "stages[" + std::to_string(i) + "]";
    for (const std::string& region : plan.stages[i].regions) {
      if (!regions.empty() && !regions.contains(region))
        return unknown_name_error(
            std::string(path).append(".regions: '").append(region).append("' is not a region of the fleet"),
            regions);
    }
    for (const auto& [label, value] : plan.stages[i].labels) {
      if (!edges.empty() && !labels.contains(label_text(label, value)))
        return unknown_name_error(std::string(path)
                                      .append(".labels: '")
                                      .append(label_text(label, value))
                                      .append("' is not a label of any edge"),
                                  labels);
    }
  }
  return {};
}

std::unique_ptr<const config::TenantDocument> make_tenant_document(const ConfigVersion* version,
                                                                   std::span<const std::string> sites) {
  if (sites.empty() || version == nullptr || version->text == nullptr) return nullptr;
  return std::make_unique<const config::TenantDocument>(*version->text, *share_stored_fleet_config(version),
                                                        sites);
}

std::expected<ValidatedConfig, ApiResponse> validate_config_request(std::string_view body,
                                                                    const OutboundAddressRules* origins,
                                                                    const Membership::Edges& edges,
                                                                    const config::TenantDocument* tenant) {
  const auto refuse = [](int status, std::string_view code, const Error& error) {
    return std::unexpected<ApiResponse>(problem_response(status, code, error.context));
  };
  Result<ConfigRequest> request = parse_config_request(body);
  if (!request)
    return refuse(request.error().code == ErrorCode::kTooLarge ? 413 : 400, "invalid-request",
                  request.error());
  Result<std::optional<std::string>> merged = std::optional<std::string>();
  if (tenant != nullptr) merged = tenant->merge(request->document, origins);
  if (!merged) return refuse(422, "invalid-config", merged.error());
  request->document = merged->value_or(std::move(request->document));
  Result<config::FleetConfig> document = config::parse_new_fleet_config(request->document, "document");
  // The errors of a merged document may quote other sites.
  if (merged->has_value() &&
      (!document || request->document.size() > wire::kMaxFleetConfigBytes ||
       (origins != nullptr && !config::check_origin_addresses(document->sites, *origins, "document"))))
    return std::unexpected<ApiResponse>(
        problem_response(403, "site",
                         "The change conflicts with the rest of the fleet: a name is taken, an origin's "
                         "address is not allowed, or the configuration exceeds a limit."));
  if (!document) return refuse(422, "invalid-config", document.error());
  if (origins != nullptr) {
    const auto checked = config::check_origin_addresses(document->sites, *origins, "document");
    if (!checked) return refuse(422, "forbidden-origin", checked.error());
  }
  Result<wire::RolloutPlan> plan = build_rollout_plan(*request, *document);
  if (!plan) return refuse(422, "invalid-stages", plan.error());
  if (const auto checked = validate_rollout_stages(*plan, *document, edges); !checked)
    return refuse(422, "invalid-stages", checked.error());
  return ValidatedConfig{*std::move(request), *std::move(document), *std::move(plan)};
}

std::string rollout_plan_json(const ClusterState& state, const ValidatedConfig& wanted,
                              std::span<const RolloutEdgeStatus> edges,
                              const std::vector<std::string>& requested_hosts) {
  const ConfigHistory& history = state.config_history();
  const ConfigVersion* const newest = history.newest();
  const std::shared_ptr<const config::FleetConfig> stored = share_stored_fleet_config(newest);
  const config::FleetConfig& before = *stored;
  const auto changes = config::diff_fleet_configs(before, wanted.document);
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("version").number(history.current_fleet_config().latest_version_number() + 1);
  writer.key("unchanged")
      .boolean(newest != nullptr && newest->text != nullptr && *newest->text == wanted.request.document);
  writer.key("warnings").begin_array();
  for (const std::vector<std::string>& warnings :
       {config::lost_host_warnings(before, wanted.document, requested_hosts),
        lost_address_warnings(before, wanted.document, state.membership().edges()),
        lost_drain_warnings(before, wanted.document, state.steering_state().drains()),
        lost_name_server_warnings(before, wanted.document), long_ttl_warnings(before, wanted.document)}) {
    for (const std::string& warning : warnings) writer.string(warning);
  }
  writer.end_array().key("changes").begin_array();
  std::size_t budget = kMaxListedKeyBytes;
  for (const config::FleetConfigChange& change : changes) write_change(change, budget, writer);
  writer.end_array().key("stages").begin_array();
  std::vector<bool> is_taken(edges.size());
  std::size_t touched = 0;
  for (const wire::RolloutStage& stage : wanted.plan.stages) {
    writer.begin_object().key("stage").string(describe_stage(stage)).key("wait_ms").integer(stage.wait_ms);
    writer.key("edges").begin_array();
    for (std::size_t i = 0; i < edges.size(); ++i) {
      if (is_taken[i] || !stage.includes_edge(edges[i].region, edges[i].labels)) continue;
      is_taken[i] = true;
      if (!config::changes_affect_region(changes, edges[i].region)) continue;
      writer.string(edges[i].name);
      ++touched;
    }
    writer.end_array().end_object();
  }
  writer.end_array().key("touched").number(touched).end_object();
  return text;
}

void write_config_version_json(const ConfigVersion& version, wire::JsonWriter& to) {
  to.key("version")
      .number(version.number)
      .key("digest")
      .string(version.digest)
      .key("seq")
      .number(version.seq);
  to.key("time_ms").integer(version.time_ms).key("author").string(version.author);
  to.key("message").string(version.message).key("outcome").string(name_of(version.outcome));
  if (version.restores != 0) to.key("restores").number(version.restores);
}

}  // namespace meridian::control

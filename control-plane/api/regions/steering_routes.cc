#include "control-plane/api/regions/steering_routes.h"

#include <algorithm>
#include <utility>

#include "control-plane/api/server/computation.h"
#include "control-plane/steering/next_map.h"
#include "control-plane/steering/sites_without_region.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::control {
namespace {

using steering::SteeringMap;
using steering::SteeringSnapshot;

constexpr std::uint64_t kLongestMs = 365 * 24 * 3600 * std::uint64_t{1000};

struct DrainRequest {
  std::optional<std::uint64_t> for_ms;
  bool force = false;
  bool at_once = false;
};

// Parses a drain request. With an empty body, the drain lasts until the region is restored.
Result<DrainRequest> parse_drain_request(std::string_view body) {
  DrainRequest request;
  if (body.empty()) return request;
  const Result<wire::Json> json = wire::Json::parse(body);
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "");
  if (fields.has_member("for_ms")) request.for_ms = fields.read_number("for_ms", kLongestMs);
  if (request.for_ms == 0U) fields.report_invalid("for_ms", "must be at least 1");
  request.force = fields.read_bool_or("force", false);
  request.at_once = fields.read_bool_or("at_once", false);
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return request;
}

ApiResponse no_steering(const ClusterState& state) {
  const wire::Rollout* const rollout = state.config_history().current_fleet_config().rollout();
  const std::string what_helps =
      rollout == nullptr ? "Add both to the configuration."
                         : "Version " + std::to_string(rollout->config_version.version) +
                               " is still being rolled out, and applies once the roll-out has finished.";
  return problem_response(
      409, "no-steering",
      "The configuration in force has no `steering` with `regions`, so nothing decides which region "
      "serves whom. " +
          what_helps);
}

std::optional<ApiResponse> refusal_to_restore(const std::string& region, const ClusterState& state) {
  if (state.steering_state().drains().contains(region)) return std::nullopt;
  return problem_response(409, "not-draining",
                          "This region is not being drained. If its edges are, see `meridian edge undrain`.");
}

void write_region(const steering::Region& region, const SteeringSnapshot& now, wire::JsonWriter& to) {
  to.begin_object().key("region").string(region.name).key("state").string(name_of(region.health));
  to.key("relapses").number(region.relapses).key("unreachable_from").begin_array();
  for (const std::string& from : region.unreachable_from) to.string(from);
  to.end_array().key("draining").boolean(region.draining);
  if (const std::vector<std::string> sites = find_sites_without_region(now, region.name); !sites.empty())
    to.key("if_lost").string(steering::describe_sites_without_region(sites));
  to.end_object();
}

}  // namespace

void SteeringRoutes::handle(RouteId route, const ApiRequest& request) {
  // Handle a request to end a drain before checking that steering is enabled. A region stays drained even if
  // the `steering` section is removed from the configuration.
  if (route == RouteId::kRestoreRegion) return undrain_region(request);
  if (!maps_.is_enabled()) return request.respond(no_steering(*log_.state()));
  if (route == RouteId::kDrainRegion) return drain_region(request);
  get_steering_map(request);
}

void SteeringRoutes::get_steering_map(const ApiRequest& request) const {
  const ClusterState& state = *log_.state();
  const SteeringState& logged = state.steering_state();
  if (logged.steering_map_assembler().text() == nullptr)
    return request.respond(
        not_ready_response("no-map", "The leader has not made a map yet. Try again in a few seconds."));
  ApiResponse answer;
  wire::JsonWriter writer(answer.body);
  writer.begin_object()
      .key("seq")
      .number(logged.map_seq())
      .key("since_ms")
      .integer(logged.map_updated_at_ms());
  writer.key("version").number(maps_.config_version()).key("regions").begin_array();
  const SteeringSnapshot now = maps_.current_steering_inputs();
  for (const steering::Region& region : now.regions) write_region(region, now, writer);
  writer.end_array();
  if (!maps_.measured_client_load().empty())
    writer.key("load").raw_json(maps_.measured_client_load().to_text());
  writer.key("map").raw_json(*logged.steering_map_assembler().text()).end_object();
  answer.body += '\n';
  request.respond(answer);
}

void SteeringRoutes::drain_region(const ApiRequest& request) {
  const Result<DrainRequest> wanted = parse_drain_request(request.call->body());
  if (!wanted) return request.respond(problem_response(400, "invalid-request", wanted.error().context));
  const SteeringSnapshot now = maps_.current_steering_inputs();
  const bool is_known =
      std::any_of(now.regions.begin(), now.regions.end(),
                  [&](const steering::Region& region) { return region.name == request.id; });
  if (!is_known)
    return request.respond(problem_response(404, "no-such-region",
                                            "The fleet's configuration has no region '" + request.id + "'."));
  wire::RegionDrain drain{request.id, true, std::nullopt, wanted->at_once};
  if (wanted->for_ms) drain.until_ms = now.now_ms + static_cast<std::int64_t>(*wanted->for_ms);
  if (wanted->force) return append_drain_entry(request, drain);
  const auto check = [now, text = log_.state()->steering_state().steering_map_assembler().text(),
                      region = request.id] {
    return steering::check_drain_capacity(current_steering_map(text, now), now, region);
  };
  run_in_background(checks_, thread_, request, check, [this, request, drain](const Result<void>& carried) {
    if (carried) return append_drain_entry(request, drain);
    request.respond(problem_response(
        409, "no-room",
        carried.error().context +
            ". To drain it anyway, use `region drain --force`, in the API \"force\": true."));
  });
}

void SteeringRoutes::undrain_region(const ApiRequest& request) {
  if (const auto refusal = refusal_to_restore(request.id, *log_.state())) {
    if (roster_ == nullptr || !roster_->has_local_drain(request.id)) return request.respond(*refusal);
    // The end of a logged drain also ends the name servers' own, so log that drain first.
    log_.append(make_log_command_for_caller(request, std::string(wire::kRegionDrainKind),
                                            serialize(wire::RegionDrain{request.id, true, std::nullopt})),
                [](const Result<AppendReceipt>&) {});
  }
  append_drain_entry(request, {request.id, false, std::nullopt});
}

void SteeringRoutes::append_drain_entry(const ApiRequest& request, const wire::RegionDrain& drain) {
  log_.append(make_log_command_for_caller(request, std::string(wire::kRegionDrainKind), serialize(drain)),
              [this, request, drain](const Result<AppendReceipt>& receipt) {
                if (!receipt) {
                  return respond_to_failed_command(
                      log_, request, receipt.error(), [drain](const ClusterState& state) {
                        return drain.draining ? std::nullopt : refusal_to_restore(drain.region, state);
                      });
                }
                ApiResponse answer;
                wire::JsonWriter writer(answer.body);
                writer.begin_object();
                write_members(drain, writer);
                writer.key("seq").number(receipt->seq).end_object();
                answer.body += '\n';
                request.respond(answer);
              });
}

}  // namespace meridian::control

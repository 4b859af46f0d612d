#include "control-plane/api/configuration/config_routes.h"

#include <utility>

#include "control-plane/api/configuration/default_health.h"
#include "control-plane/api/configuration/site_change_permission.h"
#include "control-plane/api/credentials/secret_usage.h"
#include "control-plane/api/purge/purge_request.h"
#include "control-plane/api/server/computation.h"
#include "control-plane/cluster/config_versions.h"
#include "lib/base/digest.h"
#include "lib/http/fields/idempotency_key.h"
#include "lib/wire/json_object_reader.h"
#include "lib/wire/parameters.h"

namespace meridian::control {
namespace {

std::string etag_of(std::uint64_t version) { return "\"" + std::to_string(version) + "\""; }

ApiResponse json_answer(std::string text, int status = 200) {
  ApiResponse answer;
  answer.status = status;
  answer.body = std::move(text) + "\n";
  return answer;
}

ApiResponse with_etag(ApiResponse answer, std::uint64_t version) {
  http::append_field(answer.fields, "ETag", etag_of(version));
  return answer;
}

// Checks If-Match (RFC 9110 section 13.1.1) against the newest version. Returns an error response if it is
// missing or differs.
std::optional<ApiResponse> check_if_match_header(const http::FieldList& fields, std::uint64_t version) {
  std::string scratch;
  const std::string_view said = http::trim(fields.combined_value("If-Match", scratch));
  if (said.empty())
    return problem_response(
        428, "if-match",
        "Name the version that this change follows: send If-Match: " + etag_of(version) + ".");
  if (said == "*" || said == etag_of(version)) return std::nullopt;
  return with_etag(problem_response(412, "changed",
                                    "The newest version is now " + std::to_string(version) +
                                        ". Compare with it, and send the change again."),
                   version);
}

ApiResponse receipt_answer(std::uint64_t version, std::uint64_t seq, bool repeated) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("version").number(version).key("seq").number(seq);
  writer.key("repeated").boolean(repeated).end_object();
  return with_etag(json_answer(std::move(text), repeated ? 200 : 201), version);
}

ApiResponse conflict_response() {
  return problem_response(
      412, "changed",
      "Another change to the configuration or its roll-out came first. Look at the result, and "
      "decide again.");
}

// Returns the response for a reused idempotency key, or nullopt if the key is new.
std::optional<ApiResponse> response_for_repeated_key(
    const ClusterState& state, const std::string& key,
    const std::function<bool(const ConfigVersion&)>& is_wanted) {
  const auto use = key.empty() ? std::nullopt : state.idempotency_keys().find(key);
  if (!use) return std::nullopt;
  for (const auto& version : state.config_history().versions()) {
    if (version->seq == use->seq && is_wanted(*version))
      return receipt_answer(version->number, version->seq, true);
  }
  return problem_response(422, "invalid", "this idempotency key was used for another command");
}

void write_documents(const ConfigHistory& config, wire::JsonWriter& to) {
  const wire::FleetConfigVersions& fleet = config.current_fleet_config();
  to.key("stable").number(fleet.stable_version() == nullptr ? 0 : fleet.stable_version()->version);
  if (fleet.rollout() != nullptr) to.key("rolling_out").number(fleet.rollout()->config_version.version);
  if (const ConfigVersion* const before = default_rollback_version(config))
    to.key("before").number(before->number);
}

// The version's author and message are left out, because they may concern another site.
ApiResponse tenant_config_answer(const ConfigVersion& version, std::span<const std::string> sites) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("version").number(version.number).key("seq").number(version.seq);
  const std::string document = make_tenant_document(&version, sites)->extract();
  writer.key("digest").string(sha256_hex(document)).key("document").string(document).end_object();
  return with_etag(json_answer(std::move(text)), version.number);
}

// Returns a copy that a job on another thread can own.
std::shared_ptr<const SecretCipher> copy_cipher(const SecretCipher* cipher) {
  return cipher == nullptr ? nullptr : std::make_shared<const SecretCipher>(*cipher);
}

// Returns a function that validates the request's configuration against a snapshot of the current state. It
// may run on another thread.
auto make_config_validator(const ConfigRoutes::Dependencies& parts, const ApiRequest& request) {
  return [body = request.call->shared_body(), origins = parts.origins, state = parts.log.state(),
          adds_health = parts.has_default_health, token = request.token, cipher = copy_cipher(parts.cipher),
          oldest = parts.oldest_node ? parts.oldest_node() : std::nullopt] {
    std::expected<ValidatedConfig, ApiResponse> wanted =
        validate_config_request(*body, origins.get(), state->membership().edges(),
                                make_tenant_document(state->config_history().newest(), token.sites).get());
    if (wanted && adds_health && (!oldest || oldest->node.log_format > wire::kFirstLogFormat))
      wanted->has_added_health = add_default_health(wanted->request.document, wanted->document);
    if (wanted && token.is_site_scoped()) {
      const config::FleetConfig before = parse_stored_fleet_config(state->config_history().newest());
      if (const auto refusal = refuse_change_beyond_token_sites(token, before, *wanted))
        wanted = std::unexpected<ApiResponse>(*refusal);
    }
    if (const auto refusal =
            wanted ? check_secret_references(wanted->document, *state, cipher.get()) : std::nullopt)
      wanted = std::unexpected<ApiResponse>(*refusal);
    if (!wanted || !oldest) return wanted;
    if (const auto refusal = check_node_compatibility(wanted->document, state->config_history(), *oldest))
      wanted = std::unexpected<ApiResponse>(*refusal);
    return wanted;
  };
}

}  // namespace

void ConfigRoutes::handle(RouteId route, const ApiRequest& request) {
  if (request.token.is_site_scoped() && request.token.role < TokenRole::kOperator)
    return request.respond(problem_response(
        403, "site", "This route concerns the whole fleet; the token is limited to some sites."));
  switch (route) {
    case RouteId::kConfig:
      return get_current_config(request);
    case RouteId::kApplyConfig:
      return apply_config(request);
    case RouteId::kConfigVersions:
      return list_config_versions(request);
    case RouteId::kConfigVersion:
      return get_config_version(request);
    case RouteId::kPlanConfig:
      return preview_config_rollout(request);
    case RouteId::kRollbackConfig:
      return roll_back_config(request, {});
    case RouteId::kRollout:
      return request.respond(json_answer(parts_.rollout.status_json(request.token)));
    default:
      return halt_or_resume_rollout(
          request, route == RouteId::kHaltRollout ? wire::RolloutStep::kHalt : wire::RolloutStep::kResume);
  }
}

void ConfigRoutes::get_current_config(const ApiRequest& request) {
  const ConfigHistory& config = parts_.log.state()->config_history();
  if (config.newest() == nullptr)
    return request.respond(
        with_etag(problem_response(404, "no-config", "The fleet has no configuration yet."), 0));
  if (request.token.is_site_scoped()) {
    return run_in_background(
        plans_, parts_.plan_thread, request,
        [state = parts_.log.state(), sites = request.token.sites] {
          return tenant_config_answer(*state->config_history().newest(), sites);
        },
        [request](const ApiResponse& answer) { request.respond(answer); });
  }
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object();
  write_config_version_json(*config.newest(), writer);
  write_documents(config, writer);
  writer.key("document").string(*config.newest()->text).end_object();
  request.respond(with_etag(json_answer(std::move(text)), config.newest()->number));
}

void ConfigRoutes::list_config_versions(const ApiRequest& request) {
  const ConfigHistory& config = parts_.log.state()->config_history();
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("versions").begin_array();
  for (const auto& version : config.versions()) {
    writer.begin_object();
    write_config_version_json(*version, writer);
    writer.key("has_document").boolean(version->text != nullptr).end_object();
  }
  writer.end_array();
  write_documents(config, writer);
  writer.end_object();
  request.respond(json_answer(std::move(text)));
}

void ConfigRoutes::get_config_version(const ApiRequest& request) {
  const auto number = wire::parse_number(request.id);
  const ConfigVersion* const version =
      number ? parts_.log.state()->config_history().find_version(*number) : nullptr;
  if (version == nullptr)
    return request.respond(
        problem_response(404, "no-such-version", "This version does not exist, or is no longer kept."));
  if (version->text == nullptr)
    return request.respond(
        problem_response(410, "forgotten", "The document of this version is no longer kept."));
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object();
  write_config_version_json(*version, writer);
  writer.key("document").string(*version->text).end_object();
  request.respond(with_etag(json_answer(std::move(text)), version->number));
}

void ConfigRoutes::preview_config_rollout(const ApiRequest& request) {
  const auto plan = [check = make_config_validator(parts_, request), state = parts_.log.state(),
                     edges = parts_.rollout.edges_with_latest_reports(),
                     hosts = parts_.requested_hosts ? parts_.requested_hosts() : std::vector<std::string>()] {
    const auto wanted = check();
    if (!wanted) return wanted.error();
    const ConfigHistory& config = state->config_history();
    std::string text = rollout_plan_json(*state, *wanted, edges, hosts);
    if (wanted->has_added_health) text.insert(1, R"("adds_health":true,)");
    return with_etag(json_answer(std::move(text)), config.current_fleet_config().latest_version_number());
  };
  run_in_background(plans_, parts_.plan_thread, request, plan,
                    [request](const ApiResponse& answer) { request.respond(answer); });
}

void ConfigRoutes::apply_config(const ApiRequest& request) {
  const auto newest_version = [this] {
    return parts_.log.state()->config_history().current_fleet_config().latest_version_number();
  };
  run_in_background(
      checks_, parts_.thread, request, make_config_validator(parts_, request),
      [this, request, newest_version, compared = newest_version(),
       secrets_seq = parts_.log.state()->secrets().last_change_seq()](
          std::expected<ValidatedConfig, ApiResponse> wanted) {
        if (!wanted) return request.respond(wanted.error());
        // The permission of a site-scoped token holds only for the version that was compared.
        if (request.token.is_site_scoped() && compared != newest_version())
          return request.respond(conflict_response());
        if (has_secret_changed_since(secrets_seq, wanted->document, parts_.log.state()->secrets()))
          return apply_config(request);
        apply_validated_config(request, *std::move(wanted));
      });
}

void ConfigRoutes::apply_validated_config(const ApiRequest& request, ValidatedConfig wanted) {
  const http::FieldList& fields = request.call->request().fields;
  std::string scratch;
  const auto key = http::parse_idempotency_key(fields.combined_value("Idempotency-Key", scratch));
  if (!key) return request.respond(problem_response(400, "idempotency-key", key.error().context));
  const ClusterState& state = *parts_.log.state();
  const ConfigHistory& config = state.config_history();
  wire::ConfigLogEntry entry =
      make_config_entry(config, std::move(wanted.request.document), wanted.request.message);
  entry.plan = std::move(wanted.plan);
  LogCommand like = make_log_command_for_caller(request, "config", "");
  like.key = purge_part_idempotency_key(request.token, *key, 0, true);
  const auto is_wanted = [digest = entry.digest, message = entry.message,
                          plan = rollout_plan_digest(entry.plan)](const ConfigVersion& version) {
    return version.restores == 0 && version.digest == digest && version.message == message &&
           version.plan == plan;
  };
  if (const auto answer = response_for_repeated_key(state, like.key, is_wanted))
    return request.respond(*answer);
  if (const auto refusal =
          check_if_match_header(fields, config.current_fleet_config().latest_version_number()))
    return request.respond(*refusal);
  const wire::Rollout* const rollout = config.current_fleet_config().rollout();
  if (rollout != nullptr &&
      !(rollout->is_halted && config.current_fleet_config().stable_version() == nullptr)) {
    return request.respond(problem_response(
        409, "rolling-out",
        "Version " + std::to_string(rollout->config_version.version) +
            (rollout->is_halted
                 ? " is halted: run `meridian config resume` or `meridian config rollback` first. `meridian "
                   "config status` says why."
                 : " is still being rolled out: wait until it finishes, or roll it back first.")));
  }
  entry.baseline_ppm = parts_.rollout.baseline_error_rate_ppm(entry.plan.min_requests);
  append_config_version(request, like, std::move(entry), is_wanted);
}

void ConfigRoutes::append_config_version(const ApiRequest& request, const LogCommand& like,
                                         wire::ConfigLogEntry entry, const MatchesRequest& is_wanted) {
  const std::uint64_t version = entry.version;
  // After a restore, only the text that the edges already run may be applied. It needs no roll-out.
  const auto refusal =
      parts_.held == nullptr ? std::nullopt : parts_.held->refuse_change_of(recovery::kConfigKey);
  if (refusal && (entry.restores != 0 || !parts_.held->is_held_config(entry.digest)))
    return request.respond(*refusal);
  const std::size_t stages_to_skip = refusal ? entry.plan.stages.size() : 0;
  append_config(parts_.log, like, std::move(entry),
                [this, request, version, key = like.key, is_wanted](const Result<AppendReceipt>& receipt) {
                  if (receipt)
                    return request.respond(receipt_answer(version, receipt->seq, receipt->repeated));
                  // The conflicting change may be an earlier attempt of this same request, whose response was
                  // lost or is in flight. If the idempotency key shows that, report success instead of a
                  // conflict.
                  respond_to_failed_command(
                      parts_.log, request, receipt.error(), [key, is_wanted](const ClusterState& state) {
                        const auto answer = response_for_repeated_key(state, key, is_wanted);
                        return answer ? answer : conflict_response();
                      });
                });
  for (std::size_t stage = 1; stage <= stages_to_skip; ++stage) {
    const auto step = stage < stages_to_skip ? wire::RolloutStep::kStage : wire::RolloutStep::kFinish;
    parts_.log.append(make_log_command_for_caller(
                          request, "rollout", serialize(wire::RolloutLogEntry{version, step, stage, "", {}})),
                      [](const Result<AppendReceipt>&) {});
  }
}

void ConfigRoutes::roll_back_config(const ApiRequest& request, CheckedSecrets checked) {
  const Result<RollbackRequest> wanted = parse_rollback_request(request.call->body());
  if (!wanted) return request.respond(problem_response(400, "invalid-request", wanted.error().context));
  const http::FieldList& fields = request.call->request().fields;
  std::string scratch;
  const auto key = http::parse_idempotency_key(fields.combined_value("Idempotency-Key", scratch));
  if (!key) return request.respond(problem_response(400, "idempotency-key", key.error().context));
  LogCommand like = make_log_command_for_caller(request, "config", "");
  like.key = purge_part_idempotency_key(request.token, *key, 0, true);
  const auto is_wanted = [wanted = *wanted](const ConfigVersion& version) {
    const bool is_there = wanted.to == 0 ? version.restores != 0 : version.restores == wanted.to;
    return is_there && version.message == wanted.message;
  };
  if (const auto answer = response_for_repeated_key(*parts_.log.state(), like.key, is_wanted))
    return request.respond(*answer);
  const ConfigHistory& config = parts_.log.state()->config_history();
  // Without an explicit version, require If-Match: a concurrent rollback changes what "the previous version"
  // means.
  if (wanted->to == 0 || fields.find("If-Match") != nullptr) {
    if (const auto refusal =
            check_if_match_header(fields, config.current_fleet_config().latest_version_number()))
      return request.respond(*refusal);
  }
  const ConfigVersion* const to =
      wanted->to == 0 ? default_rollback_version(config) : config.find_version(wanted->to);
  if (to == nullptr || to->text == nullptr) {
    return request.respond(
        wanted->to == 0
            ? problem_response(409, "no-version-before", "There is no earlier version to restore.")
            : problem_response(404, "no-such-version", "This version does not exist, or is no longer kept."));
  }
  const SecretState& secrets = parts_.log.state()->secrets();
  const CheckedSecrets needed{to->number, secrets.last_change_seq()};
  if (checked != needed && may_have_changed_secrets(*to, secrets))
    return check_secrets_for_rollback(request, needed);
  append_config_version(request, like, make_rollback_entry(config, *to, wanted->message), is_wanted);
}

void ConfigRoutes::check_secrets_for_rollback(const ApiRequest& request, CheckedSecrets subject) {
  run_in_background(
      checks_, parts_.thread, request,
      [state = parts_.log.state(), cipher = copy_cipher(parts_.cipher), subject] {
        const ConfigVersion* const version = state->config_history().find_version(subject.version);
        return check_secret_references(parse_stored_fleet_config(version), *state, cipher.get());
      },
      [this, request, subject](const std::optional<ApiResponse>& refusal) {
        if (refusal) return request.respond(*refusal);
        roll_back_config(request, subject);
      });
}

void ConfigRoutes::halt_or_resume_rollout(const ApiRequest& request, wire::RolloutStep step) {
  const wire::Rollout* const rollout = parts_.log.state()->config_history().current_fleet_config().rollout();
  if (rollout == nullptr)
    return request.respond(problem_response(409, "no-rollout", "No version is being rolled out."));
  const bool is_halt = step == wire::RolloutStep::kHalt;
  if (rollout->is_halted == is_halt)
    return request.respond(problem_response(
        409, "no-change", is_halt ? "The roll-out is already halted." : "The roll-out is not halted."));
  wire::RolloutLogEntry entry;
  entry.version = rollout->config_version.version;
  entry.step = step;
  if (is_halt) entry.halt_reason = "by " + request.token.name;
  parts_.log.append(make_log_command_for_caller(request, "rollout", serialize(entry)),
                    [this, request, version = entry.version](const Result<AppendReceipt>& receipt) {
                      if (receipt)
                        return request.respond(receipt_answer(version, receipt->seq, receipt->repeated));
                      respond_to_failed_command(parts_.log, request, receipt.error(),
                                                [](const ClusterState&) { return conflict_response(); });
                    });
}

}  // namespace meridian::control

#include "control-plane/api/credentials/secret_routes.h"

#include <utility>
#include <vector>

#include "control-plane/api/credentials/secret_usage.h"
#include "control-plane/api/server/computation.h"
#include "control-plane/api/server/paging.h"
#include "lib/base/digest.h"
#include "lib/base/text_encoding.h"
#include "lib/wire/secret.h"

namespace meridian::control {
namespace {

constexpr std::uint64_t kLogFormatOfSecrets = 3;

Result<std::string> parse_secret_value(std::string_view body) {
  const Result<wire::Json> json = wire::Json::parse(body);
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "");
  std::string value = normalize_text(from_base64(fields.read_string("value", 0, body.size())).value_or(""));
  if (value.empty() || value.size() > wire::kMaxSecretBytes)
    fields.report_invalid("value",
                          "must be 1 to " + std::to_string(wire::kMaxSecretBytes) + " bytes in base64");
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return value;
}

ApiResponse secret_receipt(const std::string& name, std::uint64_t seq, bool has_changed) {
  ApiResponse answer;
  wire::JsonWriter writer(answer.body);
  writer.begin_object().key("name").string(name).key("seq").number(seq);
  writer.key("changed").boolean(has_changed).end_object();
  answer.body += '\n';
  return answer;
}

ApiResponse no_such_secret_response() {
  return problem_response(404, "no-such-secret", "No secret has this name; see `meridian secret list`.");
}

}  // namespace

SecretRoutes::SecretRoutes(Dependencies parts)
    : parts_(std::move(parts)),
      streams_(parts_.loop, parts_.log, parts_.history, parts_.heartbeat_ms, parts_.logger) {}

void SecretRoutes::handle(RouteId route, const ApiRequest& request) {
  if (route == RouteId::kSecrets) return list_secrets(request);
  if (route != RouteId::kRemoveSecret && parts_.cipher == nullptr)
    return request.respond(problem_response(
        409, "no-cluster-key", "Secrets need control nodes with `tls` and a cluster key (`cluster_key`)."));
  if (route == RouteId::kFollowSecrets) {
    // The edge may have got newer secrets from another node.
    return parts_.log.poll_for_new_entries([this, request] {
      if (request.call->is_client_connected()) streams_.open_stream(request, *parts_.cipher);
    });
  }
  if (!wire::is_secret_name(request.id))
    return request.respond(
        problem_response(400, "invalid-secret", "A name has " + std::string(wire::kSecretNameSyntax) + "."));
  // Another node may have just changed the secret or the configuration.
  parts_.log.poll_for_new_entries([this, route, request] {
    if (!parts_.log.is_up_to_date())
      return request.respond(not_ready_response("unavailable", "This node's log is not current."));
    if (route == RouteId::kRollBackSecret && parts_.log.state()->secrets().find(request.id) == nullptr)
      return request.respond(no_such_secret_response());
    if (route != RouteId::kRemoveSecret) return set_secret(request, route == RouteId::kRollBackSecret);
    remove_secret(request);
  });
}

void SecretRoutes::list_secrets(const ApiRequest& request) {
  const PaginationParams paging = parse_paging(request.query);
  if (paging.is_malformed) return request.respond(invalid_paging_response());
  const SecretState::ByName& all = parts_.log.state()->secrets().by_name();
  ApiResponse answer;
  wire::JsonWriter writer(answer.body);
  writer.begin_object().key("secrets").begin_array();
  std::string last;
  const auto* each = all.first_after(paging.after);
  for (std::size_t count = 0; each != nullptr && count < paging.limit;
       ++count, each = all.first_after(last)) {
    const SealedSecret& secret = *each->second;
    last = secret.name;
    writer.begin_object().key("name").string(secret.name).key("seq").number(secret.seq);
    writer.key("time_ms").integer(secret.time_ms).key("author").string(secret.author).end_object();
  }
  writer.end_array();
  finish_page_json(each != nullptr, last, writer);
  if (each != nullptr) add_next_page_link("/v1/secrets", request.query, last, answer);
  answer.body += '\n';
  request.respond(answer);
}

Result<std::string> SecretRoutes::previous_value(const std::string& name) const {
  const SealedSecret* const current = parts_.log.state()->secrets().find(name);
  const auto previous =
      current != nullptr && parts_.find_previous ? parts_.find_previous(*current) : std::nullopt;
  if (!previous)
    return fail(ErrorCode::kInvalid, ErrorSource::kClient, "This node knows no earlier value of the secret.");
  return parts_.cipher->decrypt(*previous);
}

void SecretRoutes::set_secret(const ApiRequest& request, bool is_rollback) {
  const Result<std::string> value =
      is_rollback ? previous_value(request.id) : parse_secret_value(request.call->body());
  if (!value) return request.respond(problem_response(400, "invalid-secret", value.error().context));
  const std::shared_ptr<const ClusterState> state = parts_.log.state();
  const SealedSecret* const old = state->secrets().find(request.id);
  if (old != nullptr) {
    const Result<std::string> old_value = parts_.cipher->decrypt(*old);
    if (old_value && equals_in_constant_time(*old_value, *value))
      return request.respond(secret_receipt(request.id, old->seq, false));
  }
  if (const auto oldest = parts_.oldest_node()) {
    if (const auto refusal = require_log_format(kLogFormatOfSecrets, "A secret", *oldest))
      return request.respond(*refusal);
  }
  const Result<SealedSecret> secret = parts_.cipher->encrypt(request.id, *value);
  if (!secret) return request.respond(response_for_error(secret.error()));
  // No version can refer to a secret that does not exist.
  if (old == nullptr) return append_secret(request, *secret, false);
  run_in_background(
      checks_, parts_.thread, request,
      [state, name = request.id, value = *value, cipher = *parts_.cipher] {
        return check_new_secret_value(name, value, *state, cipher);
      },
      [this, request, is_rollback, secret = *secret,
       version = state->config_history().current_fleet_config().latest_version_number()](
          const std::optional<ApiResponse>& refusal) {
        if (refusal) return request.respond(*refusal);
        // A version that was added during the check may have further uses.
        if (parts_.log.state()->config_history().current_fleet_config().latest_version_number() != version)
          return set_secret(request, is_rollback);
        append_secret(request, secret, is_rollback);
      });
}

void SecretRoutes::append_secret(const ApiRequest& request, const SealedSecret& secret, bool is_rollback) {
  parts_.log.append(make_log_command_for_caller(request, std::string(SecretState::kSetKind),
                                                SecretState::make_set_payload(secret)),
                    [this, request, secret, is_rollback](const Result<AppendReceipt>& receipt) {
                      if (receipt && is_rollback) parts_.on_rolled_back(secret.name, receipt->seq);
                      if (receipt) return request.respond(secret_receipt(secret.name, receipt->seq, true));
                      respond_to_failed_command(
                          parts_.log, request, receipt.error(),
                          [secret](const ClusterState& state) -> std::optional<ApiResponse> {
                            if (state.secrets().has_room_for(secret)) return std::nullopt;
                            return problem_response(
                                422, "too-many-secrets",
                                "The cluster has reached its limit of secrets; remove one first.");
                          });
                    });
}

void SecretRoutes::remove_secret(const ApiRequest& request) {
  const std::shared_ptr<const ClusterState> state = parts_.log.state();
  if (state->secrets().find(request.id) == nullptr) return request.respond(no_such_secret_response());
  run_in_background(
      checks_, parts_.thread, request,
      [state, name = request.id] { return find_secret_uses(name, state->config_history()); },
      [this, request, version = state->config_history().current_fleet_config().latest_version_number()](
          const std::vector<SecretUse>& uses) {
        if (uses.empty()) return append_removal(request, version);
        const std::string others =
            uses.size() == 1 ? "" : ", and at " + std::to_string(uses.size() - 1) + " more";
        request.respond(problem_response(409, "secret-in-use",
                                         "The secret is in use: " + describe_secret_use(uses.front()) +
                                             others + ". Roll out a configuration without it first."));
      });
}

void SecretRoutes::append_removal(const ApiRequest& request, std::uint64_t config_version) {
  parts_.log.append(
      make_log_command_for_caller(request, std::string(SecretState::kRemovedKind),
                                  SecretState::make_removal_payload(request.id, config_version)),
      [this, request, config_version](const Result<AppendReceipt>& receipt) {
        if (receipt) return request.respond(secret_receipt(request.id, receipt->seq, true));
        respond_to_failed_command(
            parts_.log, request, receipt.error(),
            [name = request.id, config_version](const ClusterState& state) -> std::optional<ApiResponse> {
              if (state.secrets().find(name) == nullptr) return no_such_secret_response();
              if (state.config_history().current_fleet_config().latest_version_number() == config_version)
                return std::nullopt;
              return problem_response(409, "changed", "The configuration has just changed. Try again.");
            });
      });
}

}  // namespace meridian::control

#include "control-plane/api/edges/join_routes.h"

#include <algorithm>
#include <utility>

#include "control-plane/api/credentials/name_server_access.h"
#include "control-plane/cluster/edge_stops.h"
#include "lib/base/digest.h"
#include "lib/wire/join.h"
#include "lib/wire/names.h"

namespace meridian::control {
namespace {

constexpr std::uint64_t kMaxJoinTokenLifeMs = 10ULL * 365 * 86'400'000;

ApiResponse join_json_response(int status, const std::string& json) {
  ApiResponse response;
  response.status = status;
  response.body = json + "\n";
  return response;
}

void write_join_token_fields(const JoinTokenRecord& token, wire::JsonWriter& to) {
  to.key("name").string(token.name).key("role").string(name_of(token.role));
  to.key("region").string(token.region).key("expires_ms").integer(token.expires_ms);
}

struct JoinTokenRequest {
  JoinTokenRecord record;
  std::int64_t life_ms = 0;  // 0 selects the default
  std::vector<std::string> servers;
};

Result<JoinTokenRequest> parse_join_token_request(std::string_view body) {
  const Result<wire::Json> json = wire::Json::parse(body);
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "");
  JoinTokenRequest request;
  request.record.name = wire::read_edge_or_region_name(fields, "name");
  const Result<wire::JoinRole> role = wire::parse_join_role(fields.read_string_or("role", "edge", 16));
  if (!role) fields.report_invalid("role", role.error().context);
  request.record.role = role.value_or(wire::JoinRole::kEdge);
  if (fields.has_member("region")) {
    request.record.region = wire::read_edge_or_region_name(fields, "region");
    if (request.record.role != wire::JoinRole::kEdge)
      fields.report_invalid("region", "applies to edges only");
  }
  request.life_ms = static_cast<std::int64_t>(fields.read_number_or("life_ms", 0, kMaxJoinTokenLifeMs));
  if (fields.has_member("life_ms") && request.life_ms == 0) fields.report_invalid("life_ms", "must not be 0");
  const wire::Json* const servers =
      fields.has_member("servers") ? fields.read_array("servers", wire::kMaxJoinServers) : nullptr;
  for (std::size_t i = 0; servers != nullptr && i < servers->items().size(); ++i) {
    request.servers.push_back(servers->items()[i].text());
    if (!wire::is_join_server_url(request.servers.back()))
      fields.report_invalid("servers", "must be https://host:port");
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return request;
}

// Derives the API token of a name server. A name server that lost its folder thus gets its token again, and
// tokens do not pile up. The key `master` keeps a holder of an expired join token from doing the same.
ApiTokenWithSecret derive_name_server_token(const Aes256Gcm::Key& master, const JoinTokenRecord& join,
                                            const std::string& name) {
  const Aes256Gcm::Key key = derive_key(master, join.digest + " " + name);
  ApiTokenWithSecret made;
  made.text = "mer_" + to_hex({reinterpret_cast<const char*>(key.data()), key.size()});
  made.token.id = extract_token_id(made.text);
  made.token.name = name + " (name server " + made.token.id.substr(0, 6) + ")";
  made.token.role = TokenRole::kViewer;
  made.token.sites = {std::string(kNameServerPseudoSite)};
  made.token.digest = sha256_hex(made.text);
  return made;
}

ApiResponse log_position_response(const ClusterState& state) {
  return join_json_response(
      200, R"({"position":)" + std::to_string(state.era() + state.last_seq_sent_to_edges()) + "}");
}

ApiResponse changed_record_response() {
  return problem_response(409, "conflict",
                          "The edge's record has changed, or has no room for another label.");
}

}  // namespace

std::vector<std::string> servers_for_join_token(std::vector<std::string> servers) {
  for (std::string& url : servers) {
    if (url.ends_with('/')) url.pop_back();
  }
  std::erase_if(servers, [](const std::string& url) { return !wire::is_join_server_url(url); });
  servers.resize(std::min(servers.size(), wire::kMaxJoinServers));
  return servers;
}

NewJoinToken make_reusable_join_token(JoinTokenRecord record, const Membership& members,
                                      std::vector<std::string> servers) {
  const auto ca = read_certificate(members.signing_ca()->certificate);
  const wire::ReusableJoinToken token{record.role, record.region, random_hex(wire::kJoinSecretDigits / 2),
                                      ca ? ca->fingerprint : "", servers_for_join_token(std::move(servers))};
  record.digest = sha256_hex(token.secret);
  return {std::move(record), serialize(token)};
}

JoinRoutes::JoinRoutes(Dependencies deps, Options options)
    : deps_(std::move(deps)), options_(std::move(options)), regions_(deps_.log, deps_.thread) {}

void JoinRoutes::handle(RouteId route, const ApiRequest& request) {
  if (route == RouteId::kJoinTokens) return list_tokens(request);
  if (route == RouteId::kRevokeJoinToken) return revoke_token(request);
  if (route == RouteId::kEdgeStopped) return record_stop(request);
  if (route == RouteId::kEdgeReturned) return record_return(request);
  if (route == RouteId::kDeclareAddresses) return declare_addresses(request);
  if (const auto why = check_ca()) return request.respond(*why);
  if (route == RouteId::kMakeJoinToken) return make_token(request);
  if (route == RouteId::kAdmitEdge) return admit_edge(request);
  admit_name_server(request);
}

std::optional<ApiResponse> JoinRoutes::check_ca() const {
  if (deps_.ca == nullptr)
    return problem_response(409, "no-authority",
                            "Machines join over TLS: set `tls` and a cluster key on this node "
                            "(docs/operate/control-plane.md).");
  if (deps_.log.has_loaded_state() && deps_.log.state()->membership().signing_ca() != nullptr)
    return std::nullopt;
  return not_ready_response("no-authority", "This node does not know the cluster CA yet. Try again soon.");
}

std::optional<ApiResponse> JoinRoutes::check_log_format() const {
  const std::optional<OutdatedControlNodeReport> oldest = deps_.oldest_node();
  return oldest ? require_log_format(JoinState::kLogFormat, "A reusable join token", *oldest) : std::nullopt;
}

std::optional<ApiResponse> JoinRoutes::check_settings_are_current() const {
  if (settings_.version != 0 ||
      deps_.log.state()->config_history().current_fleet_config().stable_version() == nullptr)
    return std::nullopt;
  return not_ready_response("behind", "This node is still reading the configuration. Try again soon.");
}

std::optional<JoinTokenRecord> JoinRoutes::find_token(const std::string& secret, wire::JoinRole role) const {
  const JoinTokenRecord* token = deps_.log.state()->joins().find_valid_token(secret, deps_.loop.wall_ms());
  for (const JoinTokenRecord& shared : options_.shared_secrets) {
    if (equals_in_constant_time(shared.digest, sha256_hex(secret))) token = &shared;
  }
  return token != nullptr && token->role == role ? std::optional(*token) : std::nullopt;
}

EdgeAdmissionPolicy JoinRoutes::admission_policy(const ClusterState& state) const {
  return {state, settings_, deps_.detector, deps_.peers.get(), deps_.loop.now_ms()};
}

void JoinRoutes::refresh_unless(bool is_known, const ApiRequest& request, std::function<void()> then) {
  if (is_known) return then();
  deps_.log.poll_for_new_entries([request, then = std::move(then)] {
    if (request.call->is_client_connected()) then();
  });
}

void JoinRoutes::run_steps(const ApiRequest& request, const Planner& plan, int tries) {
  Step step = plan(*deps_.log.state());
  if (step.kind.empty()) return request.respond(step.response.value_or(ApiResponse()));
  LogCommand command = make_log_command_for_caller(request, std::move(step.kind), std::move(step.payload));
  if (command.author.empty()) command.author = "join";
  deps_.log.append(std::move(command), [this, request, plan, tries,
                                        response = step.response](const Result<AppendReceipt>& receipt) {
    if (receipt && response) return request.respond(*response);
    if (!receipt && receipt.error().code != ErrorCode::kInvalid)
      return request.respond(response_for_error(receipt.error()));
    if (tries == 0)
      return request.respond(problem_response(
          409, "conflict", "Another request is changing the same record. Send this one again."));
    refresh_unless(false, request, [this, request, plan, tries] { run_steps(request, plan, tries - 1); });
  });
}

void JoinRoutes::list_tokens(const ApiRequest& request) const {
  const JoinState& joins = deps_.log.state()->joins();
  std::map<std::string_view, std::uint64_t> edges;
  for (const auto& [name, admission] : joins.admissions()) ++edges[admission.token];
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("join_tokens").begin_array();
  for (const auto& [name, token] : joins.tokens()) {
    write_join_token_fields(token, writer.begin_object());
    writer.key("expired").boolean(token.expires_ms <= deps_.loop.wall_ms());
    writer.key("edges").number(edges[name]).end_object();
  }
  writer.end_array().end_object();
  request.respond(join_json_response(200, text));
}

void JoinRoutes::make_token(const ApiRequest& request) {
  if (request.session_until_ms > 0)
    return request.respond(problem_response(
        403, "token-only",
        "A session cannot make join tokens, which outlive it. Send Authorization: Bearer mer_..."));
  Result<JoinTokenRequest> wanted = parse_join_token_request(request.call->body());
  if (!wanted) return request.respond(problem_response(400, "invalid-token", wanted.error().context));
  if (const auto why = check_log_format()) return request.respond(*why);
  if (wanted->servers.empty()) wanted->servers = options_.nodes;
  if (wanted->servers.empty())
    wanted->servers = {"https://" + std::string(request.call->request().authority)};
  wanted->record.expires_ms =
      deps_.loop.wall_ms() + (wanted->life_ms == 0 ? options_.token_ms : wanted->life_ms);
  const NewJoinToken made =
      make_reusable_join_token(wanted->record, deps_.log.state()->membership(), wanted->servers);
  const auto plan = [this, made](const ClusterState& state) -> Step {
    const std::int64_t wall_ms = deps_.loop.wall_ms();
    if (state.joins().has_valid_token_named(made.record.name, wall_ms))
      return {problem_response(409, "name-taken",
                               "A join token already has this name; revoke it, or choose another name.")};
    const auto& all = state.joins().tokens();
    if (all.size() >= JoinState::kMaxTokens && std::all_of(all.begin(), all.end(), [&](const auto& each) {
          return each.second.expires_ms > wall_ms;
        }))
      return {problem_response(422, "too-many-tokens",
                               "The cluster has reached its limit of join tokens; revoke one first.")};
    std::string text;
    wire::JsonWriter writer(text);
    write_join_token_fields(made.record, writer.begin_object());
    writer.key("token").string(made.text).end_object();
    return {join_json_response(201, text), std::string(JoinState::kTokenKind), serialize(made.record)};
  };
  if (made.record.region.empty()) return run_steps(request, plan);
  regions_.validate_region(request, made.record.region, [this, request, plan] { run_steps(request, plan); });
}

void JoinRoutes::revoke_token(const ApiRequest& request) {
  run_steps(request, [name = request.id](const ClusterState& state) -> Step {
    if (!state.joins().tokens().contains(name))
      return {problem_response(404, "no-such-token", "No join token has this name.")};
    const std::string payload = make_join_name_payload(name);
    return {join_json_response(200, payload), std::string(JoinState::kRevokedKind), payload};
  });
}

void JoinRoutes::admit_edge(const ApiRequest& request) {
  const Result<wire::EdgeAdmissionRequest> asked = wire::parse_edge_admission_request(request.call->body());
  if (!asked) return request.respond(problem_response(400, "invalid-join", asked.error().context));
  JoiningEdge joining{.declaration = asked->edge,
                      .token = find_token(asked->secret, wire::JoinRole::kEdge),
                      .source = request.call->peer()};
  const TlsInfo* const tls = request.call->tls_info();
  if (tls != nullptr && tls->client_verified && tls->client_name == asked->edge.name &&
      tls->client_until_ms > deps_.loop.wall_ms())
    joining.serial = tls->client_serial;
  refresh_unless(joining.token.has_value(), request, [this, request, joining, asked = *asked] {
    run_steps(request, [this, joining, asked](const ClusterState& state) {
      return plan_edge_admission(state, joining, asked);
    });
  });
}

JoinRoutes::Step JoinRoutes::plan_edge_admission(const ClusterState& state, JoiningEdge joining,
                                                 const wire::EdgeAdmissionRequest& asked) const {
  const EdgeAdmissionPolicy policy = admission_policy(state);
  joining.token = find_token(asked.secret, wire::JoinRole::kEdge);
  // Check the credentials first, so that unauthenticated callers cannot force signature verification.
  if (!policy.has_credentials(joining)) return {invalid_reusable_token_response()};
  if (auto why = check_log_format()) return {std::move(why)};
  if (auto why = check_settings_are_current()) return {std::move(why)};
  const Result<CertificateRequest> signing_request = parse_and_verify_csr(asked.request);
  if (!signing_request) return {problem_response(400, "invalid-join", signing_request.error().context)};
  joining.key = signing_request->public_key;
  auto decision = policy.decide_on_join(joining);
  if (!decision) return {decision.error()};
  if (decision->to_evict != nullptr)
    return {std::nullopt, "edge", make_edge_left_payload(*decision->to_evict)};
  EdgeRecord& edge = decision->edge;
  const auto issued = deps_.ca->issue_edge_certificate(state.membership(), edge.name, asked.request,
                                                       deps_.loop.wall_ms(), options_.certificate_ms);
  if (!issued) return {response_for_error(issued.error())};
  // The presented certificate stays valid, because the response with the new one may be lost.
  const bool keeps_presented = edge.has_certificate_serial(joining.serial);
  edge.serials = {issued->serial};
  if (keeps_presented) edge.serials.push_back(joining.serial);
  edge.key = issued->key;
  edge.until_ms = issued->until_ms;
  const wire::JoinResponse answer{edge.name, edge.region, issued->chain, state.membership().trusted_ca_pem(),
                                  issued->until_ms};
  return {join_json_response(201, serialize(answer)), "edge",
          decision->is_member ? make_edge_change_payload(edge)
                              : make_edge_admitted_payload(edge, decision->admission)};
}

void JoinRoutes::admit_name_server(const ApiRequest& request) {
  const Result<wire::Json> json = wire::Json::parse(request.call->body());
  if (!json) return request.respond(problem_response(400, "invalid-join", json.error().context));
  wire::JsonObjectReader fields(*json, "");
  fields.allow_unknown();
  const std::string secret = fields.read_string("secret", wire::kJoinSecretDigits, wire::kJoinSecretDigits);
  const std::string name = wire::read_edge_or_region_name(fields, "name");
  if (const auto finished = fields.finish_validation(); !finished)
    return request.respond(problem_response(400, "invalid-join", finished.error().context));
  const auto plan = [this, secret, name](const ClusterState& state) -> Step {
    const std::optional<JoinTokenRecord> join = find_token(secret, wire::JoinRole::kNameServer);
    if (!join) return {invalid_reusable_token_response()};
    const ApiTokenWithSecret made = derive_name_server_token(options_.name_server_key, *join, name);
    std::string text;
    wire::JsonWriter writer(text);
    writer.begin_object().key("token").string(made.text);
    writer.key("authority").string(state.membership().trusted_ca_pem()).end_object();
    if (state.find_api_token(made.token.id) != nullptr) return {join_json_response(200, text)};
    if (!state.can_add_token(made.token))
      return {problem_response(422, "too-many-tokens",
                               "The cluster has reached its limit of tokens; revoke one first.")};
    return {join_json_response(201, text), "token", serialize(made.token)};
  };
  refresh_unless(find_token(secret, wire::JoinRole::kNameServer).has_value(), request,
                 [this, request, plan] { run_steps(request, plan); });
}

void JoinRoutes::declare_addresses(const ApiRequest& request) {
  const Result<wire::EdgeDeclaration> declared = wire::parse_edge_declaration(request.call->body());
  if (!declared) return request.respond(problem_response(400, "invalid-edge", declared.error().context));
  const NumericQueryParam started = parse_numeric_query_param(request.query, "started_ms");
  if (started.is_malformed) return request.respond(problem_response(400, "query", "started_ms is a number."));
  if (const auto why = check_settings_are_current()) return request.respond(*why);
  const JoiningEdge joining{.declaration = *declared, .source = request.call->peer()};
  run_steps(request, [this, joining, started, name = request.edge->name](const ClusterState& state) -> Step {
    const EdgeRecord* const edge = state.membership().find_edge(name);
    if (edge == nullptr) return {problem_response(403, "edge-unknown", "The edge has left the fleet.")};
    const auto decision = admission_policy(state).decide_on_addresses(*edge, joining);
    if (!decision) return {decision.error()};
    if (decision->edge != *edge && started.value &&
        deps_.reports.runs_in_other_process(name, static_cast<std::int64_t>(*started.value),
                                            deps_.loop.now_ms()))
      return {problem_response(
          409, "edge-runs-elsewhere",
          "Another process runs the edge " + name + ", and keeps its addresses until it ends.")};
    if (decision->to_evict != nullptr)
      return {std::nullopt, "edge", make_edge_left_payload(*decision->to_evict)};
    if (decision->refusal && decision->edge == *edge) return {decision->refusal};
    if (decision->refusal) return {decision->refusal, "edge", make_edge_change_payload(decision->edge)};
    const AdmissionRecord* const admission = state.joins().find_admission(name);
    const bool awaits_acme = !settings_.has_certificates && !joining.declaration.acme_addresses.empty();
    // The repetitions correct a record that a clone or a restored log has changed. Clones that do not
    // identify their processes would overwrite each other.
    const bool must_repeat = admission != nullptr && (awaits_acme || started.value);
    std::string text;
    wire::JsonWriter writer(text);
    writer.begin_object()
        .key("region")
        .string(edge->region)
        .key("complete")
        .boolean(!must_repeat)
        .end_object();
    ApiResponse response = join_json_response(200, text);
    if (admission != nullptr && *admission != decision->admission)
      return {std::move(response), "edge",
              make_edge_declared_payload(decision->edge, decision->admission.declared)};
    if (decision->edge == *edge) return {std::move(response)};
    return {std::move(response), "edge", make_edge_change_payload(decision->edge)};
  });
}

void JoinRoutes::record_stop(const ApiRequest& request) {
  const NumericQueryParam after = parse_numeric_query_param(request.query, "after");
  const NumericQueryParam started = parse_numeric_query_param(request.query, "started_ms");
  if (after.is_malformed || started.is_malformed || after.value.has_value() != started.value.has_value())
    return request.respond(
        problem_response(400, "query", "The query has both after=N and started_ms=N, or neither."));
  if (const EdgeRecord* const edge = deps_.log.state()->membership().find_edge(request.edge->name))
    deps_.detector.record_clean_stop(*edge, deps_.loop.now_ms());
  // Without a position, the edge does not promise to revalidate its cache, so purges still wait for it.
  if (!after.value) {
    ApiResponse response;
    response.status = 204;
    return request.respond(response);
  }
  run_steps(request, [name = request.edge->name, after, started](const ClusterState& state) -> Step {
    const EdgeRecord* const edge = state.membership().find_edge(name);
    const auto payload =
        edge == nullptr ? std::nullopt : plan_edge_stop(state, *edge, *after.value, *started.value);
    if (!payload) return {changed_record_response()};
    return {join_json_response(200, "{}"), payload->empty() ? "" : "edge", *payload};
  });
}

void JoinRoutes::record_return(const ApiRequest& request) {
  const NumericQueryParam after = parse_numeric_query_param(request.query, "after");
  if (!after.value) return request.respond(problem_response(400, "query", "The query must have after=N."));
  const EdgeRecord* const edge = deps_.log.state()->membership().find_edge(request.edge->name);
  if (edge == nullptr) return request.respond(changed_record_response());
  std::string payload = plan_edge_return(*deps_.log.state(), *edge, *after.value);
  if (payload.empty()) return request.respond(log_position_response(*deps_.log.state()));
  deps_.log.append(make_log_command_for_caller(request, "edge", std::move(payload)),
                   [this, request](const Result<AppendReceipt>& receipt) {
                     if (receipt) return request.respond(log_position_response(*deps_.log.state()));
                     request.respond(receipt.error().code == ErrorCode::kInvalid
                                         ? changed_record_response()
                                         : response_for_error(receipt.error()));
                   });
}

}  // namespace meridian::control

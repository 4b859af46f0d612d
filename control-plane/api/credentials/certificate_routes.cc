#include "control-plane/api/credentials/certificate_routes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "control-plane/api/server/paging.h"
#include "lib/acme/schedule.h"

namespace meridian::control {
namespace {

// Builds the response that lists which of the requested `hosts` have a certificate record in the cluster log.
ApiResponse accepted_hosts_response(const std::vector<std::string>& hosts, const CertificateState& kept) {
  ApiResponse answer;
  wire::JsonWriter writer(answer.body);
  writer.begin_object().key("taken").begin_array();
  for (const std::string& host : hosts) {
    if (kept.records_by_name().contains(host)) writer.string(host);
  }
  writer.end_array().key("private_names").boolean(true).end_object();
  answer.body += "\n";
  return answer;
}

// Returns a display-only certificate record for each configured host, while the fleet cannot order
// certificates yet. `obstacle` is the reason, and is shown as each record's error.
CertificateState::ByName blocked_host_records(const acme::AcmeSettings& settings,
                                              const std::string& obstacle) {
  CertificateState::ByName hosts;
  for (const std::string& name : settings.names) {
    CertificateState::VersionedRecord kept{0, acme::new_certificate_record(name, false, false, 0)};
    kept.record.error = acme::sanitize_text(obstacle);
    hosts.put(name, std::make_shared<const CertificateState::VersionedRecord>(std::move(kept)));
  }
  return hosts;
}

}  // namespace

CertificateRoutes::CertificateRoutes(EventLoop& loop, ClusterLog& log, const CertificateSecrets* secrets,
                                     std::int64_t heartbeat_ms)
    : loop_(loop),
      log_(log),
      secrets_(secrets),
      heartbeat_ms_(heartbeat_ms),
      edge_sync_tracker_(loop.now_ms()),
      pump_soon_(loop, [this] { update_all_subscribers(); }),
      heartbeat_(loop, [this] { send_heartbeats(); }) {
  log_.add_observer(*this);
}

CertificateRoutes::~CertificateRoutes() {
  log_.remove_observer(*this);
  for (auto& [call, subscriber] : subscribers_) call->set_stream_callbacks(nullptr, nullptr);
}

void CertificateRoutes::handle(RouteId route, const ApiRequest& request) {
  if (route == RouteId::kCertificates) return list_certificates(request);
  if (secrets_ == nullptr)
    return request.respond(
        problem_response(503, "unavailable", "This node has no cluster key; set cluster_key."));
  if (route == RouteId::kRenewHostCertificate) return request_renewal(request);
  if (route == RouteId::kWantCertificates) return handle_certificate_request(request);
  start_certificate_stream(request);
}

void CertificateRoutes::list_certificates(const ApiRequest& request) {
  const PaginationParams paging = parse_paging(request.query);
  if (paging.is_malformed) return request.respond(invalid_paging_response());
  const CertificateState::ByName& logged = log_.state()->certificates().records_by_name();
  const std::string obstacle = settings_ != nullptr && logged.empty()
                                   ? edge_sync_tracker_.acme_requests_blocked_reason(loop_.now_ms())
                                   : "";
  const auto hindered =
      obstacle.empty() ? CertificateState::ByName() : blocked_host_records(*settings_, obstacle);
  const CertificateState::ByName& all = obstacle.empty() ? logged : hindered;
  ApiResponse answer;
  wire::JsonWriter writer(answer.body);
  writer.begin_object().key("certificates").begin_array();
  std::string last;
  std::size_t count = 0;
  const auto* each = all.first_after(paging.after);
  // Limit the page by size too, because error messages may be long.
  constexpr std::size_t kMaxPageBytes = 512 * 1024;
  for (; each != nullptr && count < paging.limit && answer.body.size() < kMaxPageBytes;
       each = all.first_after(last)) {
    last = each->first;
    const acme::Record& record = each->second->record;
    if (settings_ == nullptr || !acme::needs_certificate(record, *settings_)) continue;
    wire::write_certificate_status(record,
                                   acme::plan_next_order_attempt(record, *settings_, loop_.wall_ms()).at_ms,
                                   loop_.wall_ms(), writer);
    ++count;
  }
  writer.end_array();
  finish_page_json(each != nullptr, last, writer);
  answer.body += "\n";
  if (each != nullptr) add_next_page_link("/v1/certificates", request.query, last, answer);
  request.respond(answer);
}

// Passes the request to the leader as a marked copy of the host's record, which older nodes can also apply.
void CertificateRoutes::request_renewal(const ApiRequest& request) {
  const std::string host = acme::host_from_path_segment(request.id);
  const auto* const kept = log_.state()->certificates().records_by_name().find(host);
  if (kept == nullptr || settings_ == nullptr || !acme::needs_certificate(kept->second->record, *settings_))
    return request.respond(problem_response(
        404, "no-such-certificate",
        "This host gets no certificate by ACME. `meridian certificates` lists those that do."));
  ApiResponse accepted;
  accepted.status = 202;
  wire::JsonWriter(accepted.body).begin_object().key("host").string(host).end_object();
  accepted.body += "\n";
  acme::Record record = acme::apply_renewal_request(kept->second->record, loop_.wall_ms());
  record.retry_ms = acme::kRenewalRequestMark;
  log_.append(make_log_command_for_caller(request, std::string(CertificateState::kRecordKind),
                                          wire::to_json_object(record)),
              [this, request, accepted](const Result<AppendReceipt>& receipt) {
                if (receipt) return request.respond(accepted);
                respond_to_failed_command(log_, request, receipt.error(),
                                          [](const ClusterState&) { return std::optional<ApiResponse>(); });
              });
}

void CertificateRoutes::handle_certificate_request(const ApiRequest& request) {
  const Result<wire::Json> json = wire::Json::parse(request.call->body());
  if (const wire::Json* const has = json && request.edge ? json->find("has") : nullptr) {
    const Result<void> taken =
        edge_sync_tracker_.record_progress(request.edge->name, *has, *log_.state(), loop_.now_ms());
    return request.respond(taken ? accepted_hosts_response({}, log_.state()->certificates())
                                 : problem_response(400, "body", taken.error().context));
  }
  const auto parsed_request =
      json ? CertificateState::parse_certificate_request(*json) : Failure(json.error());
  if (!parsed_request) return request.respond(problem_response(400, "body", parsed_request.error().context));
  const CertificateState& kept = log_.state()->certificates();
  acme::OnDemandQuota count(loop_.wall_ms());
  if (parsed_request->is_on_demand) {
    kept.records_by_name().for_each(
        [&count](const std::string&, const auto& each) { count.count_host(each->record); });
  }
  CertificateState::CertificateRequest fresh{{}, parsed_request->is_on_demand, parsed_request->prefers_tls};
  for (const std::string& host : parsed_request->hosts) {
    if (settings_ == nullptr || kept.records_by_name().contains(host)) continue;
    const acme::Record record =
        acme::new_certificate_record(host, parsed_request->is_on_demand, false, loop_.wall_ms());
    if (!acme::needs_certificate(record, *settings_)) continue;
    if (parsed_request->is_on_demand &&
        !(settings_->on_demand && count.is_within_limits(*settings_->on_demand)))
      continue;
    count.count_host(record);
    fresh.hosts.push_back(host);
  }
  if (fresh.hosts.empty()) return request.respond(accepted_hosts_response(parsed_request->hosts, kept));
  // Ignore the append result: the command is rejected if another edge requested the same hosts first, which
  // has the same effect.
  log_.append(make_log_command_for_caller(request, std::string(CertificateState::kWantedKind),
                                          CertificateState::serialize_certificate_request(fresh)),
              [this, request, hosts = parsed_request->hosts](const Result<AppendReceipt>&) {
                request.respond(accepted_hosts_response(hosts, log_.state()->certificates()));
              });
}

void CertificateRoutes::start_certificate_stream(const ApiRequest& request) {
  const NumericQueryParam era = parse_numeric_query_param(request.query, "era");
  const NumericQueryParam after = parse_numeric_query_param(request.query, "after");
  if (era.is_malformed || after.is_malformed || !request.edge)
    return request.respond(
        problem_response(400, "query", "The query may have era=N and after=N, each at most once."));
  if (!log_.is_up_to_date())
    return request.respond(not_ready_response("unavailable", "This node's log is not current."));
  ApiCall* const call = request.call.get();
  subscribers_[call] = {request.call, *request.edge, era.value.value_or(0), after.value.value_or(0),
                        parse_numeric_query_param(request.query, "private_names").value.has_value()};
  call->set_stream_callbacks([this] { pump_soon_.schedule(); }, [this, call] { subscribers_.erase(call); });
  call->begin_ndjson_stream();
  pump_soon_.schedule();
  if (!heartbeat_.is_armed()) heartbeat_.arm(heartbeat_ms_);
}

void CertificateRoutes::on_entries_applied(const std::shared_ptr<const ClusterState>&,
                                           std::span<const LogEntry> entries) {
  if (std::any_of(entries.begin(), entries.end(), may_revoke_access)) pump_soon_.schedule();
  if (std::any_of(entries.begin(), entries.end(),
                  [](const LogEntry& each) { return each.kind.starts_with("edge"); }))
    members_.clear();
}

void CertificateRoutes::on_state_reloaded(const std::shared_ptr<const ClusterState>&) {
  members_.clear();
  update_all_subscribers();
}

bool CertificateRoutes::send_pending_events(Subscriber& subscriber) {
  const ClusterState& state = *log_.state();
  if (!is_edge_authorized(subscriber.edge, state.membership(), loop_.wall_ms())) return false;
  const auto can_send = [&subscriber] {
    return subscriber.call->queued_bytes() < http::Exchange::kHighWater;
  };
  if (!can_send()) return true;
  if (std::exchange(subscriber.era, state.era()) != state.era()) subscriber.revision = 0;
  if (members_.empty()) members_ = CertificateSecrets::membership_digest(state.membership());
  std::string line;
  wire::JsonWriter fleet(line);
  fleet.begin_object().key("event").string("fleet").key("era").number(state.era());
  fleet.key("thumbprint").string(state.certificates().account_key_thumbprint());
  fleet.key("ticket_secret")
      .string(secrets_->derive_session_ticket_secret(loop_.wall_ms(), members_))
      .end_object();
  if (std::exchange(subscriber.last_fleet_event, line) != line)
    subscriber.call->send_ndjson_line(SharedBytes::copy_of(line + "\n"));
  while (can_send()) {
    const CertificateState::VersionedRecord* const next =
        state.certificates().first_record_after_revision(subscriber.revision);
    if (next == nullptr) break;
    subscriber.revision = next->revision;
    if (!subscriber.reads_private_names && !wire::is_publicly_certifiable(next->record.name)) continue;
    wire::ManagedCertificate sealed = next->record;
    sealed.order.key.clear();
    const Result<wire::ManagedCertificate> record = secrets_->decrypt_private_keys(std::move(sealed));
    // Decryption failed. End the stream, so that the edge tries another node, which may have the right
    // cluster key.
    if (!record) return false;
    line.clear();
    wire::JsonWriter writer(line);
    writer.begin_object().key("event").string("certificate").key("revision").number(next->revision);
    writer.key("certificate").raw_json(wire::to_json_object(*record)).end_object();
    subscriber.call->send_ndjson_line(SharedBytes::copy_of(line + "\n"));
  }
  return true;
}

void CertificateRoutes::update_all_subscribers() {
  std::vector<ApiCall*> ended;
  for (auto& [call, subscriber] : subscribers_) {
    if (!send_pending_events(subscriber)) ended.push_back(call);
  }
  for (ApiCall* const call : ended) end_certificate_stream(call);
}

// Sends heartbeats. If this node cannot reach its store, ends the streams so that edges switch to another
// node.
void CertificateRoutes::send_heartbeats() {
  if (!log_.is_up_to_date()) return begin_drain();
  for (auto& [call, subscriber] : subscribers_) subscriber.last_fleet_event.clear();
  update_all_subscribers();
  if (!subscribers_.empty()) heartbeat_.arm(heartbeat_ms_);
}

void CertificateRoutes::end_certificate_stream(ApiCall* call) {
  const auto held = subscribers_.extract(call);
  call->set_stream_callbacks(nullptr, nullptr);
  call->end_ndjson_stream();
}

void CertificateRoutes::begin_drain() {
  while (!subscribers_.empty()) end_certificate_stream(subscribers_.begin()->first);
}

}  // namespace meridian::control

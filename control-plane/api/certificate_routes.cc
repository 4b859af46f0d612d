#include "control-plane/api/certificate_routes.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "control-plane/api/paging.h"
#include "lib/acme/schedule.h"

namespace meridian::control {
namespace {

// Those of the hosts that the log has.
ApiAnswer taken_hosts(const std::vector<std::string>& hosts, const CertificateLog& kept) {
  ApiAnswer answer;
  wire::JsonWriter writer(answer.body);
  writer.begin_object().key("taken").begin_array();
  for (const std::string& host : hosts) {
    if (kept.all().contains(host)) writer.string(host);
  }
  writer.end_array().end_object();
  answer.body += "\n";
  return answer;
}

// The hosts of a fleet that has not begun to order, each with the reason.
CertificateLog::ByName hindered_hosts(const acme::Settings& settings, const std::string& obstacle) {
  CertificateLog::ByName hosts;
  for (const std::string& name : settings.names) {
    CertificateLog::Kept kept{0, acme::new_record(name, false, false, 0)};
    kept.record.error = acme::printable(obstacle);
    hosts.put(name, std::make_shared<const CertificateLog::Kept>(std::move(kept)));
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
      edges_(loop.now_ms()),
      pump_soon_(loop, [this] { pump_all(); }),
      heartbeat_(loop, [this] { beat(); }) {
  log_.add(*this);
}

CertificateRoutes::~CertificateRoutes() {
  log_.remove(*this);
  for (auto& [call, follower] : followers_) call->follow(nullptr, nullptr);
}

void CertificateRoutes::handle(RouteId route, const ApiRequest& request) {
  if (route == RouteId::kCertificates) return list(request);
  if (secrets_ == nullptr)
    return request.answer(problem(503, "unavailable", "This node has no cluster key; set cluster_key."));
  if (route == RouteId::kWantCertificates) return take_wish(request);
  follow(request);
}

void CertificateRoutes::list(const ApiRequest& request) {
  const Paging paging = paging_of(request.query);
  if (paging.is_broken) return request.answer(broken_paging());
  const CertificateLog::ByName& logged = log_.state()->certificates().all();
  const std::string obstacle = settings_ != nullptr && logged.empty() ? edges_.obstacle(loop_.now_ms()) : "";
  const auto hindered = obstacle.empty() ? CertificateLog::ByName() : hindered_hosts(*settings_, obstacle);
  const CertificateLog::ByName& all = obstacle.empty() ? logged : hindered;
  ApiAnswer answer;
  wire::JsonWriter writer(answer.body);
  writer.begin_object().key("certificates").begin_array();
  std::string last;
  std::size_t count = 0;
  const auto* each = all.after(paging.after);
  // Errors may be long.
  constexpr std::size_t kMostPageBytes = 512 * 1024;
  for (; each != nullptr && count < paging.limit && answer.body.size() < kMostPageBytes;
       each = all.after(last)) {
    last = each->first;
    const acme::Record& record = each->second->record;
    if (settings_ == nullptr || !acme::is_wanted(record, *settings_)) continue;
    wire::write_status(record, acme::next_attempt(record, *settings_, loop_.wall_ms()).at_ms, loop_.wall_ms(),
                       writer);
    ++count;
  }
  writer.end_array();
  end_page(each != nullptr, last, writer);
  answer.body += "\n";
  if (each != nullptr) link_next("/v1/certificates", request.query, last, answer);
  request.answer(answer);
}

void CertificateRoutes::take_wish(const ApiRequest& request) {
  const Result<wire::Json> json = wire::Json::parse(request.call->body());
  if (const wire::Json* const has = json && request.edge ? json->find("has") : nullptr) {
    const Result<void> taken = edges_.take(request.edge->name, *has, *log_.state(), loop_.now_ms());
    return request.answer(taken ? taken_hosts({}, log_.state()->certificates())
                                : problem(400, "body", taken.error().context));
  }
  const auto wish = json ? CertificateLog::parse_wish(*json) : Failure(json.error());
  if (!wish) return request.answer(problem(400, "body", wish.error().context));
  const CertificateLog& kept = log_.state()->certificates();
  acme::DemandCount count(loop_.wall_ms());
  if (wish->is_on_demand) {
    kept.all().for_each([&count](const std::string&, const auto& each) { count.add(each->record); });
  }
  CertificateLog::Wish fresh{{}, wish->is_on_demand, wish->prefers_tls};
  for (const std::string& host : wish->hosts) {
    if (settings_ == nullptr || kept.all().contains(host)) continue;
    const acme::Record record = acme::new_record(host, wish->is_on_demand, false, loop_.wall_ms());
    if (!acme::is_wanted(record, *settings_)) continue;
    if (wish->is_on_demand && !(settings_->on_demand && count.has_room(*settings_->on_demand))) continue;
    count.add(record);
    fresh.hosts.push_back(host);
  }
  if (fresh.hosts.empty()) return request.answer(taken_hosts(wish->hosts, kept));
  // The log refuses the command if another edge was first, which is as good.
  log_.append(
      command_for(request, std::string(CertificateLog::kWantedKind), CertificateLog::wanted_payload(fresh)),
      [this, request, hosts = wish->hosts](const Result<Receipt>&) {
        request.answer(taken_hosts(hosts, log_.state()->certificates()));
      });
}

void CertificateRoutes::follow(const ApiRequest& request) {
  const QueryNumber era = query_number(request.query, "era");
  const QueryNumber after = query_number(request.query, "after");
  if (era.is_broken || after.is_broken || !request.edge)
    return request.answer(problem(400, "query", "The query may have era=N and after=N, each at most once."));
  if (!log_.is_current())
    return request.answer(problem(503, "unavailable", "This node's log is not current."));
  ApiCall* const call = request.call.get();
  followers_[call] = {request.call, *request.edge, era.value.value_or(0), after.value.value_or(0)};
  call->follow([this] { pump_soon_.schedule(); }, [this, call] { followers_.erase(call); });
  call->begin_lines();
  pump_soon_.schedule();
  if (!heartbeat_.armed()) heartbeat_.arm(heartbeat_ms_);
}

void CertificateRoutes::on_entries(const std::shared_ptr<const State>&, std::span<const Entry> entries) {
  if (std::any_of(entries.begin(), entries.end(), may_revoke)) pump_soon_.schedule();
  if (std::any_of(entries.begin(), entries.end(),
                  [](const Entry& each) { return each.kind.starts_with("edge"); }))
    members_.clear();
}

void CertificateRoutes::on_reset(const std::shared_ptr<const State>&) {
  members_.clear();
  pump_all();
}

bool CertificateRoutes::pump(Follower& follower) {
  const State& state = *log_.state();
  if (!is_admitted(follower.edge, state.members(), loop_.wall_ms())) return false;
  const auto has_room = [&follower] { return follower.call->queued_bytes() < http::Exchange::kHighWater; };
  if (!has_room()) return true;
  if (std::exchange(follower.era, state.era()) != state.era()) follower.revision = 0;
  if (members_.empty()) members_ = CertificateSecrets::digest_of(state.members());
  std::string line;
  wire::JsonWriter fleet(line);
  fleet.begin_object().key("event").string("fleet").key("era").number(state.era());
  fleet.key("thumbprint").string(state.certificates().thumbprint());
  fleet.key("ticket_secret").string(secrets_->ticket_secret(loop_.wall_ms(), members_)).end_object();
  if (std::exchange(follower.told, line) != line) follower.call->send_line(Slice::copy_of(line + "\n"));
  while (has_room()) {
    const CertificateLog::Kept* const next = state.certificates().after(follower.revision);
    if (next == nullptr) break;
    follower.revision = next->revision;
    wire::ManagedCertificate sealed = next->record;
    sealed.order.key.clear();
    const Result<wire::ManagedCertificate> record = secrets_->unseal(std::move(sealed));
    // Another node may have the right cluster key.
    if (!record) return false;
    line.clear();
    wire::JsonWriter writer(line);
    writer.begin_object().key("event").string("certificate").key("revision").number(next->revision);
    writer.key("certificate").raw(wire::object_of(*record)).end_object();
    follower.call->send_line(Slice::copy_of(line + "\n"));
  }
  return true;
}

void CertificateRoutes::pump_all() {
  std::vector<ApiCall*> ended;
  for (auto& [call, follower] : followers_) {
    if (!pump(follower)) ended.push_back(call);
  }
  for (ApiCall* const call : ended) end(call);
}

// Edges of a node that does not reach its store go to another one.
void CertificateRoutes::beat() {
  if (!log_.is_current()) return begin_drain();
  for (auto& [call, follower] : followers_) follower.told.clear();
  pump_all();
  if (!followers_.empty()) heartbeat_.arm(heartbeat_ms_);
}

void CertificateRoutes::end(ApiCall* call) {
  const auto held = followers_.extract(call);
  call->follow(nullptr, nullptr);
  call->end_lines();
}

void CertificateRoutes::begin_drain() {
  while (!followers_.empty()) end(followers_.begin()->first);
}

}  // namespace meridian::control

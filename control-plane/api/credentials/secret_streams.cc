#include "control-plane/api/credentials/secret_streams.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "lib/wire/secret.h"

namespace meridian::control {
namespace {

std::vector<const SealedSecret*> secrets_set_after(const SecretState& secrets, std::uint64_t seq) {
  std::vector<const SealedSecret*> later;
  secrets.by_name().for_each([&](const std::string&, const std::shared_ptr<const SealedSecret>& secret) {
    if (secret->seq > seq) later.push_back(secret.get());
  });
  std::sort(later.begin(), later.end(), [](const auto* a, const auto* b) { return a->seq < b->seq; });
  return later;
}

void send_secret_event(ApiCall& call, const wire::SecretEvent& event) {
  call.send_ndjson_line(SharedBytes::copy_of(wire::serialize(event) + "\n"));
}

}  // namespace

SecretStreams::SecretStreams(EventLoop& loop, ClusterLog& log, const LogHistory& history,
                             std::int64_t heartbeat_ms, Logger logger)
    : loop_(loop),
      log_(log),
      history_(history),
      heartbeat_ms_(heartbeat_ms),
      logger_(std::move(logger)),
      update_soon_(loop, [this] { update_all_subscribers(); }),
      heartbeat_(loop, [this] { send_heartbeats(); }) {
  log_.add_observer(*this);
}

SecretStreams::~SecretStreams() {
  log_.remove_observer(*this);
  for (auto& [call, subscriber] : subscribers_) call->set_stream_callbacks(nullptr, nullptr);
}

void SecretStreams::open_stream(const ApiRequest& request, const SecretCipher& cipher) {
  if (!request.edge) return request.respond(problem_response(403, "forbidden", "Only edges get secrets."));
  if (!log_.is_up_to_date())
    return request.respond(not_ready_response("unavailable", "This node's log is not current."));
  std::string scratch;
  const auto mark = recovery::parse_history_mark(
      request.call->request().fields.combined_value(recovery::kMarkField, scratch));
  if (mark && history_.has_lost_secrets(*mark, *log_.state())) {
    ApiResponse refusal = problem_response(409, "log-restored", "The edge has newer secrets than the log.");
    http::append_field(refusal.fields, recovery::kLostField, "?1");
    return request.respond(refusal);
  }
  ApiCall* const call = request.call.get();
  subscribers_[call] = {request.call, *request.edge, &cipher};
  call->set_stream_callbacks([this] { update_soon_.schedule(); }, [this, call] { subscribers_.erase(call); });
  call->begin_ndjson_stream();
  update_soon_.schedule();
  if (!heartbeat_.is_armed()) heartbeat_.arm(heartbeat_ms_);
}

void SecretStreams::on_entries_applied(const std::shared_ptr<const ClusterState>&,
                                       std::span<const LogEntry> entries) {
  if (std::any_of(entries.begin(), entries.end(), may_revoke_access)) update_soon_.schedule();
}

// The new state may belong to another log, whose sequence numbers do not compare. Everything is sent again.
void SecretStreams::on_state_reloaded(const std::shared_ptr<const ClusterState>&) {
  for (auto& [call, subscriber] : subscribers_) {
    subscriber.sent_seq = 0;
    subscriber.current_seq.reset();
  }
  update_soon_.schedule();
}

bool SecretStreams::send_pending_events(Subscriber& subscriber) {
  const ClusterState& state = *log_.state();
  if (!is_edge_authorized(subscriber.edge, state.membership(), loop_.wall_ms())) return false;
  ApiCall& call = *subscriber.call;
  const auto is_full = [&call] { return call.queued_bytes() >= http::Exchange::kHighWater; };
  if (is_full()) return true;
  const SecretState& secrets = state.secrets();
  wire::SecretEvent current{.type = wire::SecretEvent::Type::kCurrent};
  current.config_version = state.config_history().current_fleet_config().latest_version_number();
  if (subscriber.current_seq != secrets.last_change_seq()) {
    for (const SealedSecret* const secret : secrets_set_after(secrets, subscriber.sent_seq)) {
      Result<std::string> value = subscriber.cipher->decrypt(*secret);
      if (!value) {
        // The edge tries another node, which may have the right cluster key.
        if (std::exchange(logged_error_, value.error().context) != value.error().context)
          logger_.error("cannot send the secrets to edges: " + logged_error_);
        return false;
      }
      send_secret_event(call, {wire::SecretEvent::Type::kSecret, secret->name, *std::move(value)});
      subscriber.sent_seq = secret->seq;
      if (is_full()) return true;
    }
    std::vector<std::string>& names = current.names.emplace();
    secrets.by_name().for_each([&names](const std::string& name, const auto&) { names.push_back(name); });
  } else if (subscriber.current_version == current.config_version) {
    return true;
  }
  subscriber.current_seq = secrets.last_change_seq();
  subscriber.current_version = current.config_version;
  current.mark = serialize(history_.secrets_mark(state));
  send_secret_event(call, current);
  return true;
}

void SecretStreams::update_all_subscribers() {
  std::vector<ApiCall*> ended;
  for (auto& [call, subscriber] : subscribers_) {
    if (!send_pending_events(subscriber)) ended.push_back(call);
  }
  for (ApiCall* const call : ended) end_stream(call);
}

// If this node cannot reach its store, ends the streams so that edges switch to another node.
void SecretStreams::send_heartbeats() {
  if (!log_.is_up_to_date()) return end_all_streams();
  for (auto& [call, subscriber] : subscribers_) subscriber.current_version.reset();
  update_all_subscribers();
  if (!subscribers_.empty()) heartbeat_.arm(heartbeat_ms_);
}

void SecretStreams::end_stream(ApiCall* call) {
  const auto held = subscribers_.extract(call);
  call->set_stream_callbacks(nullptr, nullptr);
  call->end_ndjson_stream();
}

void SecretStreams::end_all_streams() {
  while (!subscribers_.empty()) end_stream(subscribers_.begin()->first);
}

}  // namespace meridian::control

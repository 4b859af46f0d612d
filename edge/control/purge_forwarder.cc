#include "edge/control/purge_forwarder.h"

#include <utility>

#include "lib/http/message.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kRetryDelayMs = 100;

// The parsed response to POST /v1/purges.
struct PurgeResponse {
  std::uint64_t seq = 0;  // 0 if the response has no sequence number
  bool repeated = false;
};
PurgeResponse parse_purge_response(const std::string& body) {
  const Result<wire::Json> json = wire::Json::parse(body);
  const wire::Json* const seq = json ? json->find("seq") : nullptr;
  if (seq == nullptr) return {};
  const wire::Json* const repeated = json->find("repeated");
  return {seq->number().value_or(0), repeated != nullptr && repeated->as_bool()};
}

// Returns the `detail` of a problem document (RFC 9457).
std::string problem_detail(const std::string& body) {
  const Result<wire::Json> json = wire::Json::parse(body);
  const wire::Json* const detail = json ? json->find("detail") : nullptr;
  return detail == nullptr ? "the control plane gave no reason" : detail->text();
}

}  // namespace

PurgeForwarder::PurgeForwarder(EventLoop& loop, ControlNodeClients& servers, EventStreamClient& link,
                               ControlState& state, const Options& options)
    : loop_(loop), servers_(servers), link_(link), state_(state), options_(options) {}

PurgeForwarder::~PurgeForwarder() = default;

void PurgeForwarder::forward_purge(ForwardedPurge forwarded, Done done) {
  if (pending_.size() >= options_.max_pending)
    return done({PurgeResult::Kind::kTooMany, 0, 0, "too many purges are waiting; try again later"});
  const PendingIterator pending = pending_.emplace(pending_.end());
  pending->request = std::move(forwarded);
  pending->done = std::move(done);
  pending->server = link_.server_index();
  pending->deadline = std::make_unique<Timer>(loop_, [this, pending] {
    if (pending->seq != 0)
      return complete_purge(pending, {PurgeResult::Kind::kLogged, pending->seq, 0,
                                      "the purge is logged but not in force at this edge yet"});
    complete_purge(pending,
                   {PurgeResult::Kind::kUnknown, 0, 0, "no node of the control plane answered in time"});
  });
  pending->deadline->arm(options_.wait_ms);
  send_attempt(pending);
}

void PurgeForwarder::send_attempt(PendingIterator pending) {
  http::ClientRequest request;
  request.method = "POST";
  request.target = "/v1/purges";
  request.fields = servers_.request_headers();
  http::append_field(request.fields, "Content-Type", "application/json");
  http::append_field(request.fields, "Idempotency-Key", "\"" + pending->request.idempotency_key + "\"");
  http::append_field(request.fields, wire::kPurgeClientField, pending->request.client);
  request.body = serialize(pending->request.purge);
  request.timeout_ms = options_.attempt_ms;
  pending->seq_at_attempt = state_.log_cursor().position().seq;
  if (pending->tries++ > 0) pending->server = servers_.next_after(pending->server);
  pending->running =
      servers_.client_at(pending->server)
          .send(std::move(request), [this, pending](const Result<http::ClientResponse>& answer) {
            on_response(pending, answer);
          });
}

void PurgeForwarder::on_response(PendingIterator pending, const Result<http::ClientResponse>& answer) {
  pending->running.reset();
  // Retry 5xx and 429 at another node or later, because they may be specific to this node.
  if (!answer || answer->status >= 500 || answer->status == 429) {
    pending->again = std::make_unique<Timer>(loop_, [this, pending] { send_attempt(pending); });
    return pending->again->arm(pending->tries < servers_.size() ? 1 : kRetryDelayMs);
  }
  const PurgeResponse logged =
      answer->status / 100 == 2 ? parse_purge_response(answer->body) : PurgeResponse();
  pending->seq = logged.seq;
  // Trust the response's "repeated" flag only on the first attempt. On a retry, the duplicate may be this
  // request's own earlier attempt.
  pending->repeated = logged.repeated && pending->tries == 1;
  if (pending->seq == 0)
    return complete_purge(pending,
                          {PurgeResult::Kind::kRefused, 0, answer->status, problem_detail(answer->body)});
  // The node returned a sequence number that this edge had already applied before the attempt. Either the
  // purge was logged earlier, or the log was replaced and reuses numbers. To find out, reopen the event
  // stream at that node. The current stream cannot tell: it may be dead, or come from a node that still has
  // the old log.
  if (pending->seq <= pending->seq_at_attempt) link_.reopen_stream(pending->server);
  on_events_applied();
}

// Completes each pending purge that this edge has applied and saved. Does nothing while the event stream is
// down, because the edge may then be on an outdated log. A log restored from a backup reuses sequence
// numbers, so comparing them would prove nothing.
void PurgeForwarder::on_events_applied() {
  if (!link_.is_open_and_caught_up()) return;
  for (PendingIterator pending = pending_.begin(); pending != pending_.end();) {
    const PendingIterator next = std::next(pending);
    if (pending->seq != 0 && state_.durable_position().seq >= pending->seq)
      complete_purge(pending, {PurgeResult::Kind::kApplied, pending->seq, 0, {}, pending->repeated});
    pending = next;
  }
}

void PurgeForwarder::fail_all_pending(const std::string& why) {
  while (!pending_.empty())
    complete_purge(pending_.begin(), {PurgeResult::Kind::kUnknown, pending_.front().seq, 0, why});
}

void PurgeForwarder::complete_purge(PendingIterator pending, PurgeResult answer) {
  // Defer destroying the pending purge, because one of its own timers may be calling this function.
  const auto ended = std::make_shared<std::list<PendingPurge>>();
  ended->splice(ended->end(), pending_, pending);
  ended->front().deadline->cancel();
  ended->front().running.reset();
  loop_.defer_to_end_of_iteration([ended] {});
  const Done done = std::move(ended->front().done);
  done(answer);
}

}  // namespace meridian::edge

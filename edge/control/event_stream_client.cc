#include "edge/control/event_stream_client.h"

#include <algorithm>
#include <span>
#include <utility>

namespace meridian::edge {
namespace {

// A stream that stays up this long resets the reconnect backoff.
constexpr std::int64_t kStableStreamMs = 5000;
// Maximum random delay before requesting a snapshot to replace a large journal. The journals of all edges
// grow alike, so without jitter all would request the large snapshot at the same time.
constexpr std::uint64_t kSnapshotJitterMs = 10 * 60 * 1000;

bool is_stream(const http::ResponseHead& head) {
  return head.status == 200 &&
         head.fields.value(http::FieldId::kContentType).starts_with("application/x-ndjson");
}

}  // namespace

EventStreamClient::EventStreamClient(EventLoop& loop, ControlNodeClients& servers, ControlState& state,
                                     const Options& options, std::function<void()> on_events_applied,
                                     Logger logger, std::function<void()> on_refused)
    : loop_(loop),
      servers_(servers),
      state_(state),
      options_(options),
      on_events_applied_(std::move(on_events_applied)),
      on_refused_(std::move(on_refused)),
      logger_(std::move(logger)),
      hold_reporter_(
          {loop, servers, [this](const recovery::HoldAnswer& answer) { on_hold_answer(answer); }, logger_}),
      deferred_apply_(loop, [this] { apply_pending_events(); }),
      retry_(loop, [this] { connect(); }),
      stable_timer_(loop, [this] { tries_ = 0; }),
      snapshot_timer_(loop, [this] {
        if (!is_up_ || !state_.should_request_snapshot()) return;
        // Request a full snapshot. The flag applies only to the next stream request, so the snapshot is not
        // retried if neighboring edges deliver newer events first.
        wants_snapshot_ = true;
        reopen_stream();
      }) {}

EventStreamClient::~EventStreamClient() = default;

void EventStreamClient::connect() {
  http::ClientRequest request;
  const std::string query = state_.event_stream_query_string(std::exchange(wants_snapshot_, false));
  request.target = "/v1/stream" + query;
  request.fields = servers_.request_headers();
  http::append_field(request.fields, recovery::kMarkField, serialize(state_.history_mark()));
  request.timeout_ms = options_.timeout_ms;
  request.idle_timeout_ms = options_.silence_ms;
  lines_ = std::make_unique<wire::EventStreamParser>();
  pending_.clear();
  is_answered_ = false;
  asked_from_ = query.empty() ? std::nullopt : std::optional(state_.log_cursor().position());
  http::HttpClient::StreamHandlers handlers;
  handlers.on_head = [this](const http::ResponseHead& head) { on_head(head); };
  handlers.on_bytes = [this](std::string_view bytes) { on_bytes(bytes); };
  handlers.on_end = [this](const Result<void>& end) {
    // A TLS failure may mean that the nodes now belong to another cluster.
    if (!end && end.error().code == ErrorCode::kTls && on_refused_) on_refused_();
    close_and_reconnect(end ? current_node_url() + " ended the stream" : end.error().context, true);
  };
  stream_ = servers_.client_at(server_).send_streaming(std::move(request), std::move(handlers));
}

void EventStreamClient::on_head(const http::ResponseHead& head) {
  if ((head.status == 401 || head.status == 403) && on_refused_) on_refused_();
  if (!is_stream(head))
    return close_and_reconnect(current_node_url() +
                                   " answered the request for the event stream with status " +
                                   std::to_string(head.status),
                               true);
  is_answered_ = true;
  is_lost_ = head.fields.find(recovery::kLostField) != nullptr;
  ++counts_.connects;
}

void EventStreamClient::on_bytes(std::string_view bytes) {
  if (auto taken = lines_->feed(bytes, pending_); !taken) {
    ++counts_.broken;
    return close_and_reconnect(
        current_node_url() + " sent a line that is not an event: " + taken.error().context, true);
  }
  if (!pending_.empty()) deferred_apply_.schedule();
}

void EventStreamClient::apply_pending_events() {
  if (pending_.empty()) return;
  const std::vector<wire::ControlStreamEvent> taken_now = std::exchange(pending_, {});
  std::span<const wire::ControlStreamEvent> events = taken_now;
  last_event_ms_ = loop_.now_ms();
  for (const wire::ControlStreamEvent& event : events)
    highest_seq_seen_ = std::max(highest_seq_seen_, event.seq);
  is_node_current_ = events.back().is_current;
  // Check whether this edge is still at the log position from which it requested the stream. Events from
  // neighboring edges may have advanced it. In that case an older event from the node does not prove that the
  // log was replaced.
  const std::optional<LogPosition> asked_from = std::exchange(asked_from_, std::nullopt);
  const bool is_answer = asked_from == state_.log_cursor().position();
  // Skip an initial heartbeat if this edge's position has advanced since it requested the stream. The
  // heartbeat's older sequence number would wrongly suggest that the node lags.
  if (asked_from && !is_answer && events.front().type == wire::ControlStreamEvent::Type::kHeartbeat)
    events = events.subspan(1);
  if (events.empty()) return;
  const ControlState::ApplyResult taken =
      state_.apply_events(events, is_answer, std::exchange(is_lost_, false));
  hold_reporter_.set_report(state_.retained_state().report());
  counts_.events += taken.applied;
  // Mark the stream as up once it has reached this edge's log position. Its hash chain matches there, which
  // also confirms any events that came from neighboring edges.
  if (taken.all_applied && !is_up_ && events.back().seq == state_.log_cursor().position().seq) {
    is_up_ = true;
    down_reason_.clear();
    logged_reason_.clear();
    logger_.info("following the log of " + current_node_url() + " from entry " +
                 std::to_string(state_.log_cursor().position().seq));
    stable_timer_.arm(kStableStreamMs);
  }
  if (!taken.all_applied) {
    switch (taken.last_relation) {
      case EventRelation::kGap:
        ++counts_.gaps;
        close_and_reconnect(current_node_url() + " skipped an event", false);
        break;
      case EventRelation::kWrongChain:
        ++counts_.gaps;
        wants_snapshot_ = true;
        close_and_reconnect(current_node_url() + " sent an event that does not follow the earlier ones",
                            false);
        break;
      case EventRelation::kBehind:
        close_and_reconnect(current_node_url() + " is behind this edge", true);
        break;
      default:
        ++counts_.broken;
        close_and_reconnect(current_node_url() + " sent a malformed snapshot", true);
    }
  }
  on_events_applied_();
  if (state_.should_request_snapshot() && !snapshot_timer_.is_armed())
    snapshot_timer_.arm(static_cast<std::int64_t>(loop_.random().next_u64() % kSnapshotJitterMs));
}

void EventStreamClient::on_hold_answer(const recovery::HoldAnswer& answer) {
  if (!is_up_ || !state_.retained_state().apply_answer(answer, state_.history_mark(), loop_.now_ms())) return;
  wants_snapshot_ = true;
  reopen_stream();
}

void EventStreamClient::reopen_stream() {
  stream_.reset();
  if (std::exchange(is_up_, false))
    down_reason_ = current_node_url() + " is being asked for the stream again";
  deferred_apply_.cancel();
  retry_.arm(1);
}

void EventStreamClient::reopen_stream(std::size_t server) {
  if (server == server_ && stream_ != nullptr && !is_up_) return;
  server_ = server;
  reopen_stream();
}

void EventStreamClient::close_and_reconnect(std::string why, bool for_next) {
  // Apply the complete events that arrived before the stream ended.
  if (deferred_apply_.is_scheduled()) {
    deferred_apply_.cancel();
    apply_pending_events();
    if (stream_ == nullptr) return;
  }
  stream_.reset();
  ++(is_answered_ ? counts_.ends : counts_.failures);
  is_up_ = false;
  stable_timer_.cancel();
  // Log each distinct reason once, not on every retry.
  if (why != logged_reason_) logger_.warning("no event stream: " + why);
  logged_reason_ = why;
  down_reason_ = std::move(why);
  ++tries_;
  // Move to the next control node. If `for_next` is false, as after a gap in the events, first retry the same
  // node once.
  if (for_next || tries_ > 1) server_ = servers_.next_after(server_);
  retry_.arm(std::max<std::int64_t>(
      1, reconnect_backoff_ms(tries_, servers_.size(), options_.max_backoff_ms, loop_.random().next_u64())));
}

}  // namespace meridian::edge

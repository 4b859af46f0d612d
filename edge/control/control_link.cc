#include "edge/control/control_link.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {
namespace {

// Interval for polling the journal lock while another process holds it.
constexpr std::int64_t kLockPauseMs = 10;
constexpr const char* kTakenOver = "another process of this edge is taking over; repeat the request";
// An era is the start time of a purge log. A control plane gives it in Unix microseconds, which are at least
// this value. A standalone edge gives it in Unix milliseconds, which are always lower.
constexpr std::uint64_t kMinControlEra = 100'000'000'000'000;

}  // namespace

ControlLink::ControlLink(Dependencies parts, const config::ControlLinkConfig& config)
    : deps_(std::move(parts)), config_(config), recovery_timer_(deps_.loop, [this] { recover_journal(); }) {}

ControlLink::~ControlLink() = default;

Result<std::unique_ptr<ControlLink>> ControlLink::create(Dependencies parts,
                                                         const config::ControlLinkConfig& config,
                                                         ControlNodeClients::Options nodes,
                                                         std::string token) {
  std::unique_ptr<ControlLink> link(new ControlLink(std::move(parts), config));
  EventLoop& loop = link->deps_.loop;
  ControlState& state = link->deps_.state;
  link->resolver_ = Resolver::create(loop, {});
  ControlLink* const self = link.get();
  if (!config.servers.empty()) {
    auto servers = ControlNodeClients::create(loop, *link->resolver_, std::move(nodes));
    if (!servers) return Failure(servers.error());
    link->servers_ = *std::move(servers);
    link->servers_->set_token(std::move(token));
    link->discovery_ = std::make_unique<ControlNodeDiscovery>(loop, *link->servers_, link->deps_.logger);
    link->stream_ = std::make_unique<EventStreamClient>(
        loop, *link->servers_, state,
        EventStreamClient::Options{config.timeout_ms, config.silence_ms, config.retry_ms},
        [self] { self->on_events_applied(); }, link->deps_.logger, link->deps_.on_refused);
    if (link->deps_.requests != nullptr) {
      link->live_queries_ = std::make_unique<LiveTrafficQueryResponder>(
          loop, *link->servers_, *link->deps_.requests,
          LiveTrafficQueryResponder::Options{config.report_interval_ms, config.timeout_ms});
    }
    link->reporter_ = std::make_unique<EdgeStatusReporter>(
        loop, *link->servers_, state,
        EdgeStatusReporter::Options{config.report_interval_ms, config.timeout_ms, link->deps_.count_sites,
                                    link->deps_.monitoring, link->deps_.on_expelled},
        [self](wire::EdgeStatusReport& report) { self->fill_report(report); }, link->deps_.logger,
        [self](std::size_t server) { self->stream_->skip_backoff(server); },
        [self](std::size_t server, std::string_view body) {
          if (self->live_queries_) self->live_queries_->update_queries(server, body);
        });
    link->forwarder_ = std::make_unique<PurgeForwarder>(
        loop, *link->servers_, *link->stream_, state,
        PurgeForwarder::Options{config.purge_wait_ms, std::max<std::int64_t>(config.purge_wait_ms / 3, 50),
                                config.purge_queue});
  }
  link->neighbour_fetcher_ = std::make_unique<NeighbourEventFetcher>(
      loop, *link->resolver_, state,
      NeighbourEventFetcher::Options{config.neighbours_after_ms, config.timeout_ms},
      [self] { return self->stream_ == nullptr || self->stream_->is_open_and_caught_up(); },
      [self] { self->on_events_applied(); });
  return link;
}

void ControlLink::reconnect() {
  if (!stream_) return;
  has_credentials_ = true;
  servers_->reset_connections();
  stream_->reopen_stream();
  reporter_->start();
  discovery_->start();
}

void ControlLink::start(bool has_credentials) {
  if (has_credentials) reconnect();
  if (!stream_) {
    start_standalone_log_if_needed();
    if (was_control_plane_removed())
      deps_.logger.warning("PURGE requests are refused: " + control_plane_removed_message());
  }
  recover_journal();
}

void ControlLink::release_journal_lock() {
  has_released_journal_ = true;
  deps_.state.release_journal_lock();
  if (forwarder_) forwarder_->fail_all_pending(kTakenOver);
}

void ControlLink::enable_stop_notices(ssd::Disk& disk) {
  if (!stream_) return;
  const auto send = [this](std::size_t node, http::ClientRequest request, http::HttpClient::Done done) {
    request.fields = servers_->request_headers();
    return servers_->client_at(node).send(std::move(request), std::move(done));
  };
  stop_notifier_ = std::make_unique<StopNotifier>(StopNotifier::Dependencies{
      deps_.loop, disk, deps_.state, config_.data_folder, [this] { return servers_->in_use(); }, send,
      [this] { return stream_->is_open_and_caught_up(); }, deps_.on_change});
  if (deps_.state.is_listed_as_stopped())
    deps_.logger.info(
        "cached responses are revalidated until the control plane has sent the purges since the stop");
}

void ControlLink::fill_report(wire::EdgeStatusReport& report) {
  deps_.fill_report(report);
  const std::uint64_t limit_ms = std::exchange(report.stops_within_ms, 0);
  if (limit_ms > 0 && stop_notifier_ && deps_.state.owns_journal())
    report.stops_within_ms = stop_notifier_->promise_stop(limit_ms);
}

void ControlLink::announce_stop(std::function<void()> done) {
  if (!stop_notifier_ || !has_credentials_ || !deps_.state.owns_journal()) return done();
  wire::EdgeStatusReport report;
  deps_.fill_report(report);
  stop_notifier_->announce_stop(report.started_ms, std::move(done));
}

void ControlLink::on_events_applied() {
  if (stop_notifier_) stop_notifier_->on_events_applied();
  // Publish the link's status first, and only then confirm purges to clients. A confirmed purge is then
  // already visible in this edge's metrics and reports.
  if (deps_.on_change) deps_.on_change();
  if (forwarder_) forwarder_->on_events_applied();
  if (reporter_) reporter_->schedule_report();
  if (deps_.state.has_unsaved_events() && !recovery_timer_.is_armed())
    recovery_timer_.arm(recovery_backoff_.current_ms());
}

// Retries until this process holds the journal lock and can write to the journal.
void ControlLink::recover_journal() {
  ControlState& state = deps_.state;
  if (has_released_journal_) return;
  const bool was_owner = state.owns_journal();
  const bool is_better = was_owner ? state.retry_journal_write() : state.try_lock_journal();
  if (is_better) {
    recovery_backoff_.reset();
    deps_.logger.info(was_owner ? "the edge can write to its journal again"
                                : "this process now writes the journal");
    if (stop_notifier_ && !was_owner) stop_notifier_->load_saved_stop();
    if (has_credentials_) stream_->reopen_stream();
    if (!stream_) start_standalone_log_if_needed();
    on_events_applied();
  }
  if (state.journal_error() != logged_journal_error_) {
    logged_journal_error_ = state.journal_error();
    if (state.is_journal_locked_elsewhere())
      deps_.logger.info("the edge waits for its journal: " + logged_journal_error_);
    else if (!logged_journal_error_.empty())
      deps_.logger.error(
          "purges and other changes take effect, but the edge can neither save nor acknowledge them: " +
          logged_journal_error_);
  }
  if (state.owns_journal() && !state.has_unsaved_events()) return;
  const bool is_waiting = state.is_journal_locked_elsewhere();
  recovery_timer_.arm(is_waiting ? kLockPauseMs : recovery_backoff_.next_ms());
}

void ControlLink::submit_purge(ForwardedPurge request, PurgeForwarder::Done done) {
  if (!forwarder_) return purge_locally(request.purge, done);
  if (has_released_journal_) return done({PurgeForwarder::PurgeResult::Kind::kUnknown, 0, 0, kTakenOver});
  forwarder_->forward_purge(std::move(request), std::move(done));
}

// For an edge without a control plane: starts a new, empty purge log if the journal is damaged or missing.
// The log's era (generation number) is the Unix time in milliseconds. A control plane uses microseconds, so
// one that is added later always has a higher era.
void ControlLink::start_standalone_log_if_needed() {
  ControlState& state = deps_.state;
  if (!state.owns_journal() || was_control_plane_removed() ||
      (state.resume_position() && !state.must_revalidate_cache()))
    return;
  wire::ControlStreamEvent event;
  event.type = wire::ControlStreamEvent::Type::kSnapshot;
  event.epoch = 1;
  event.seq = 1;
  event.time_ms = deps_.loop.wall_ms();
  // Choose the new log's era, the base that is added to its sequence numbers. It must exceed the purge number
  // recorded in any cached object, so that new purges apply to all of them.
  const std::uint64_t era =
      std::max(static_cast<std::uint64_t>(event.time_ms), state.log_cursor().max_global_seq() + 1);
  event.body = R"({"purges":{"era":)" + std::to_string(era) + R"(,"floor":0,"kept":[]}})";
  state.apply_events({&event, 1}, true);
}

// Returns true if the edge once followed a control plane and is now configured without one. Such an edge
// refuses local purges: they would use up sequence numbers of the control plane's log. If the control plane
// came back, it would give the same numbers to other events.
bool ControlLink::was_control_plane_removed() const {
  return !stream_ && deps_.state.log_cursor().log_era() >= kMinControlEra;
}

std::string ControlLink::control_plane_removed_message() const {
  return "this edge used to follow a control plane. To purge without one, it must start with an empty cache: "
         "stop the edge, and remove " +
         config_.data_folder + " and the files of cache.ssd";
}

// Returns the sequence number for the next local purge. It is at least the log's age in milliseconds, so it
// never repeats. A plain counter could repeat after a restart if a purge was applied but not saved. Objects
// that already carry the repeated number would then escape the new purge.
std::uint64_t ControlLink::next_local_purge_seq() {
  const auto now_ms = static_cast<std::uint64_t>(deps_.loop.wall_ms());
  const std::uint64_t era = deps_.state.log_cursor().log_era();
  const std::uint64_t last = std::max(own_seq_, deps_.state.log_cursor().position().seq);
  own_seq_ = std::max(last + 1, now_ms > era ? now_ms - era : 0);
  return own_seq_;
}

void ControlLink::purge_locally(const wire::Purge& purge, const PurgeForwarder::Done& done) {
  ControlState& state = deps_.state;
  const LogPosition before = state.log_cursor().position();
  if (was_control_plane_removed())
    return done({PurgeForwarder::PurgeResult::Kind::kUnknown, 0, 0, control_plane_removed_message()});
  if (!state.owns_journal() || state.has_unsaved_events())
    return done({PurgeForwarder::PurgeResult::Kind::kUnknown, 0, 0, state.journal_error()});
  wire::ControlStreamEvent event;
  event.type = wire::ControlStreamEvent::Type::kDelta;
  event.epoch = std::max<std::uint64_t>(state.leader_epoch(), 1);
  event.prev = before.seq;
  event.seq = next_local_purge_seq();
  event.kind = "purge";
  event.body = serialize(purge);
  event.time_ms = deps_.loop.wall_ms();
  event.chain = wire::extend_log_checksum(before.chain, event.seq, event.time_ms, event.kind, event.body);
  state.apply_events({&event, 1}, false);
  const bool is_durable = state.durable_position().seq == event.seq;
  on_events_applied();
  done(
      {is_durable ? PurgeForwarder::PurgeResult::Kind::kApplied : PurgeForwarder::PurgeResult::Kind::kUnknown,
       event.seq, 0, state.journal_error()});
}

std::optional<std::string> ControlLink::serialized_events_after(const LogPosition& from) const {
  return deps_.state.recent_events().serialized_events_after(from, NeighbourEventFetcher::kMaxAnswerBytes);
}

ControlLinkStatus ControlLink::status() const {
  ControlLinkStatus status;
  const ControlState& state = deps_.state;
  status.owns_journal = state.owns_journal();
  status.distrusts_cache = state.must_revalidate_cache();
  status.journal_error = state.journal_error();
  status.durable = state.durable_position();
  status.epoch = state.leader_epoch();
  status.era = state.log_cursor().log_era();
  status.state = state.counts();
  status.seen = state.log_cursor().position().seq;
  status.neighbours = neighbour_fetcher_->counts();
  if (!stream_) return status;
  status.has_servers = true;
  status.is_up = stream_->is_open_and_caught_up();
  status.is_node_current = stream_->is_node_current();
  status.server = stream_->current_node_url();
  status.down_reason = stream_->down_reason();
  status.seen = std::max(status.seen, stream_->highest_seq_seen());
  if (stream_->last_event_ms() != 0) status.silent_ms = deps_.loop.now_ms() - stream_->last_event_ms();
  status.stream = stream_->counts();
  status.reports = reporter_->counts();
  status.purges = forwarder_->pending_count();
  if (live_queries_) status.rejected_live_queries = live_queries_->rejected_queries();
  return status;
}

}  // namespace meridian::edge

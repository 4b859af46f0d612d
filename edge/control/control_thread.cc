#include "edge/control/control_thread.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "edge/control/join_files.h"
#include "edge/tiers/ssd/disk.h"
#include "lib/base/bounded_file.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kPublishMs = 200;
// The time for which a starting edge waits for the purges that it has missed.
constexpr std::int64_t kCatchUpMs = 1000;
constexpr const char* kNoCertificate = "cannot join the control plane or renew the certificate: ";

Result<std::string> first_line(const std::string& path) {
  if (path.empty()) return std::string();
  Result<std::string> line = read_first_line(path);
  if (line ? !line->empty() : line.error().code == ErrorCode::kTooLarge) return line;
  return fail(ErrorCode::kIo, ErrorSource::kOperator, "cannot read a token from the first line of " + path);
}

}  // namespace

Result<std::unique_ptr<ControlThread>> ControlThread::create(Dependencies parts) {
  std::unique_ptr<ControlThread> thread(new ControlThread(std::move(parts)));
  if (auto prepared = thread->load_state_and_create_link(); !prepared) return Failure(prepared.error());
  return thread;
}

Result<void> ControlThread::load_state_and_create_link() {
  const config::ControlLinkConfig& config = deps_.config;
  auto loop = EventLoop::create();
  if (!loop) return Failure(loop.error());
  loop_ = *std::move(loop);
  const Result<std::string> token = first_line(config.token_file);
  if (!token) return Failure(token.error());
  if (auto opened = load_edge_identity(); !opened) return opened;
  std::shared_ptr<TlsClientContext> tls;
  if (identity_) {
    tls = identity_->tls();
  } else {
    TlsClientOptions options;
    options.ca_file = config.ca_file;
    options.tolerates_slow_clock = true;
    auto made = TlsClientContext::create(options);
    if (!made) return Failure(made.error());
    tls = *std::move(made);
  }
  ControlState::Options kept;
  kept.folder = config.data_folder;
  kept.journal_bytes = config.journal_bytes;
  kept.recent_bytes = config.recent_bytes;
  kept.has_persistent_tiers = deps_.has_persistent_tiers;
  state_ = std::make_unique<ControlState>(ssd::system_disk(), std::move(kept), sink_);
  for (ControlSubscriber* const subscriber : deps_.subscribers) state_->subscribe(*subscriber);
  if (trust_) state_->subscribe(*trust_);
  if (deps_.credentials) state_->subscribe(*deps_.credentials);
  state_->load_stored_state();
  const auto fill_report = [this](wire::EdgeStatusReport& report) {
    deps_.fill_report(report, link_->status());
    add_purge_match_counts(report);
  };
  const auto on_refused = [this] {
    if (identity_) identity_->on_certificate_rejected();
  };
  auto link = ControlLink::create(
      {*loop_, *state_, fill_report, deps_.logger, [this] { publish_status(); }, on_refused, deps_.requests,
       deps_.count_sites, deps_.monitoring, deps_.on_expelled},
      config, {nodes_, std::move(tls), deps_.edge_name}, *token);
  if (!link) return Failure(link.error());
  link_ = *std::move(link);
  if (identity_) link_->enable_stop_notices(ssd::system_disk());
  publish_timer_ = std::make_unique<Timer>(*loop_, [this] { publish_status(); });
  // However the last process has ended, its stored responses may have been purged since.
  if (state_->is_listed_as_stopped() ||
      (deps_.has_persistent_tiers && !config.servers.empty() && !state_->must_revalidate_cache())) {
    state_->set_catching_up(true);
    caught_up_.emplace();
    catch_up_limit_ = std::make_unique<Timer>(*loop_, [this] { end_catching_up(); });
  }
  publish_status();
  return {};
}

Result<void> ControlThread::load_edge_identity() {
  const config::ControlLinkConfig& config = deps_.config;
  if (deps_.credentials == nullptr) return {};
  resolver_ = Resolver::create(*loop_, {});
  const std::optional<wire::EdgeDeclaration> declaration = own_declaration(config);
  auto identity = EdgeIdentity::load_from_disk(
      *loop_, *resolver_,
      {.nodes = nodes_,
       .folder = config.data_folder,
       .ca_file = config.ca_file,
       .token_file = config.join_token_file,
       .declaration = declaration},
      {.changed =
           [this] {
             warn_on_name_mismatch();
             // `link_` is still null while the stored state is being loaded.
             if (link_) link_->reconnect();
             if (declarer_) declarer_->start();
           },
       .peer_identity_changed = [this] { update_peer_credentials(); },
       .on_error = [logger = deps_.logger](
                       const std::string& sentence) { logger.error(kNoCertificate + sentence); }});
  if (!identity) return Failure(identity.error());
  identity_ = *std::move(identity);
  if (declaration)
    declarer_ = std::make_unique<AddressDeclarer>(*loop_, *resolver_, nodes_, identity_->tls(), *declaration,
                                                  deps_.started_ms, deps_.logger);
  update_peer_credentials();
  trust_ = std::make_unique<TrustedCaTracker>([this](const std::string& authorities) {
    if (const auto trusted = identity_->set_trusted_cas(authorities); !trusted)
      deps_.logger.error("cannot use the cluster's certificate authorities: " + trusted.error().context);
  });
  return {};
}

void ControlThread::warn_on_name_mismatch() const {
  const std::string& name = identity_->name();
  if (name.empty() || name == deps_.edge_name) return;
  deps_.logger.error("the control plane refuses the reports of this edge, because it knows the edge as " +
                     name + ", while the configuration file says " + deps_.edge_name +
                     ". Set `peers: { self: " + name + " }` and restart the edge");
}

void ControlThread::add_purge_match_counts(wire::EdgeStatusReport& report) const {
  const std::uint64_t era = state_->log_cursor().log_era();
  for (const PurgeIndex::PurgeHitCount& hits : deps_.index.recent_purge_hit_counts()) {
    if (hits.seq > era) report.purge_hits.push_back({hits.seq - era, hits.objects});
  }
  // Sort by sequence number, so that the newest are reported if there are too many.
  std::sort(report.purge_hits.begin(), report.purge_hits.end(),
            [](const wire::PurgeMatchCount& a, const wire::PurgeMatchCount& b) { return a.seq < b.seq; });
}

void ControlThread::update_peer_credentials() {
  const Result<bool> is_other =
      deps_.credentials->set_identity(identity_->peer_identity_pem(), identity_->trusted_cas_pem());
  if (!is_other) {
    deps_.logger.error("cannot use this edge's certificate for connections with other edges: " +
                       is_other.error().context);
  } else if (*is_other) {
    deps_.on_credentials();
  }
}

ControlThread::~ControlThread() {
  thread_.stop();
  publish_timer_.reset();
  catch_up_limit_.reset();
  link_.reset();
  state_.reset();
  trust_.reset();
  declarer_.reset();
  identity_.reset();
}

void ControlThread::start() {
  loop_->post([this] {
    if (catch_up_limit_) catch_up_limit_->arm(kCatchUpMs);
    if (identity_) {
      warn_on_name_mismatch();
      identity_->start();
      if (declarer_ && identity_->has_joined()) declarer_->start();
    }
    // Connect only if the edge has a certificate or a token, because the control nodes would reject it
    // otherwise.
    link_->start(!identity_ || identity_->has_joined() || !deps_.config.token_file.empty());
  });
  // The new log of a standalone edge invalidates all cached responses, so the edge is ready only after it.
  const auto started = std::make_shared<std::promise<void>>();
  const std::future<void> has_log = started->get_future();
  loop_->post([started] { started->set_value(); });
  const std::future<void> is_current = caught_up_ ? caught_up_->get_future() : std::future<void>();
  thread_.start("control-link", *loop_);
  if (deps_.config.servers.empty()) has_log.wait_for(std::chrono::seconds(1));
  if (is_current.valid()) is_current.wait_for(std::chrono::milliseconds(2 * kCatchUpMs));
}

void ControlThread::end_catching_up() {
  std::optional<std::promise<void>> waiting = std::exchange(caught_up_, std::nullopt);
  if (!waiting) return;
  state_->set_catching_up(false);
  publish_status();
  waiting->set_value();
}

void ControlThread::announce_stop() {
  const auto announced = std::make_shared<std::promise<void>>();
  const std::future<void> done = announced->get_future();
  loop_->post([this, announced] { link_->announce_stop([announced] { announced->set_value(); }); });
  done.wait();
}

void ControlThread::publish_status() {
  publish_timer_->arm(kPublishMs);
  may_lack_completed_purges_.store(state_->is_journal_locked_elsewhere() || state_->is_listed_as_stopped(),
                                   std::memory_order_release);
  ControlLinkStatus status = link_->status();
  if (caught_up_ && status.is_up && !state_->is_listed_as_stopped()) return end_catching_up();
  deps_.on_status(status);
  is_caught_up_.store(status.is_up, std::memory_order_relaxed);
  MutexLock lock(mutex_);
  status_ = std::move(status);
  status_ms_ = system_clock().mono_ms();
}

ControlLinkStatus ControlThread::status() const {
  MutexLock lock(mutex_);
  ControlLinkStatus status = status_;
  if (status.silent_ms >= 0) status.silent_ms += system_clock().mono_ms() - status_ms_;
  return status;
}

void ControlThread::release_journal() {
  loop_->post([this] {
    // Set the flag before releasing the lock. The other process may acknowledge purges as soon as it has the
    // lock, so this process must already assume that it lacks some.
    may_lack_completed_purges_.store(true, std::memory_order_release);
    link_->release_journal_lock();
  });
}

Result<void> ControlThread::reload_token() {
  Result<std::string> token = first_line(deps_.config.token_file);
  if (!token) return Failure(token.error());
  loop_->post([this, token = *std::move(token)] { link_->set_token(token); });
  return {};
}

void ControlThread::reload_declaration() {
  loop_->post([this] {
    const std::optional<wire::EdgeDeclaration> declaration = own_declaration(deps_.config);
    if (declarer_ && declaration && declarer_->set_declaration(*declaration) && identity_->has_joined())
      declarer_->start();
  });
}

void ControlThread::schedule_status_report() {
  loop_->post([this] { link_->schedule_status_report(); });
}

void ControlThread::set_neighbours(std::vector<NeighbourEdge> neighbours, const SocketAddress& self,
                                   std::string peer_header, std::shared_ptr<TlsClientContext> tls) {
  loop_->post([this, neighbours = std::move(neighbours), self, peer_header = std::move(peer_header),
               tls = std::move(tls)] {
    link_->neighbour_fetcher().set_neighbours(neighbours, self, peer_header, tls);
  });
}

void ControlThread::submit_purge(ForwardedPurge request, EventLoop& loop, PurgeForwarder::Done done) {
  loop_->post([this, request = std::move(request), &loop, done = std::move(done)] {
    link_->submit_purge(request, [&loop, done](const PurgeForwarder::PurgeResult& answer) {
      loop.post([done, answer] { done(answer); });
    });
  });
}

void ControlThread::fetch_events_after(const LogPosition& from, EventLoop& loop, EventsDone done) {
  loop_->post([this, from, &loop, done = std::move(done)] {
    loop.post([done, events = link_->serialized_events_after(from)] { done(events); });
  });
}

void ControlThread::report_metrics(stats::MetricSink& to) const {
  using stats::SourcedMetric;
  const ControlLinkStatus status = this->status();
  const auto set = [&to](SourcedMetric metric, std::uint64_t value) {
    to.report_value(metric, static_cast<double>(value));
  };
  set(SourcedMetric::kLinkUp, status.is_up ? 1 : 0);
  set(SourcedMetric::kLinkOwner, status.owns_journal ? 1 : 0);
  set(SourcedMetric::kLinkDistrust, status.distrusts_cache ? 1 : 0);
  if (status.silent_ms >= 0)
    to.report_value(SourcedMetric::kLinkSilence, static_cast<double>(status.silent_ms) / 1000, {});
  set(SourcedMetric::kLinkApplied, status.durable.seq);
  set(SourcedMetric::kLinkEpoch, status.epoch);
  set(SourcedMetric::kLinkLag, status.seen - std::min(status.seen, status.durable.seq));
  set(SourcedMetric::kLinkSnapshots, status.state.snapshots);
  set(SourcedMetric::kLinkOtherHistories, status.state.other_histories);
  set(SourcedMetric::kLinkJournalFailures, status.state.failures);
  set(SourcedMetric::kLinkJournalDamaged, status.state.damaged);
  set(SourcedMetric::kLinkWidened, status.state.widened);
  set(SourcedMetric::kLinkEvents, status.stream.events);
  const auto stream = [&to](std::string_view event, std::uint64_t value) {
    to.report_value(SourcedMetric::kLinkStreams, static_cast<double>(value), {event});
  };
  stream("connected", status.stream.connects);
  stream("ended", status.stream.ends);
  stream("failed", status.stream.failures);
  stream("gap", status.stream.gaps);
  stream("broken", status.stream.broken);
  const auto reports = [&to](std::string_view result, std::uint64_t value) {
    to.report_value(SourcedMetric::kLinkReports, static_cast<double>(value), {result});
  };
  reports("taken", status.reports.sent);
  reports("failed", status.reports.failures);
  const auto neighbours = [&to](std::string_view event, std::uint64_t value) {
    to.report_value(SourcedMetric::kLinkNeighbours, static_cast<double>(value), {event});
  };
  neighbours("asked", status.neighbours.asked);
  neighbours("answered", status.neighbours.answered);
  neighbours("events", status.neighbours.events);
  set(SourcedMetric::kLinkPurges, status.purges);
  set(SourcedMetric::kLinkQuestionsRefused, status.rejected_live_queries);
}

}  // namespace meridian::edge

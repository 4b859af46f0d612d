#include "edge/peers/peer_fetch.h"

#include <algorithm>
#include <utility>

#include "edge/peers/peer_request_attempt.h"
#include "lib/base/check.h"
#include "lib/base/logger.h"
#include "origin/upstream/fetch/response_kind.h"

namespace meridian::edge {
namespace {

constexpr int kGatewayTimeout = 504;
constexpr std::int64_t kWaitCheckMs = 1000;

// Returns true if the peer's response is stale, which means that the peer served it under stale-if-error.
//
// A response without a freshness lifetime counts as stale only if it is over 2 seconds old, because a newly
// fetched one can already have that age.
bool is_stale_answer(const wire::PeerResponseHeader& fill) {
  return fill.lifetime_s > 0 ? fill.age_s >= fill.lifetime_s : fill.stale_error_s > 0 && fill.age_s > 2;
}

// An edge sends heartbeats (102 responses) only while it fetches.
PeerSelector::Source find_source(const PeerRequestAttempt& attempt, const wire::PeerResponseHeader& fill) {
  using enum PeerSelector::Source;
  return !attempt.has_sent_heartbeat() ? kCache : is_stale_answer(fill) ? kStaleAfterError : kOrigin;
}

}  // namespace

using stats::HopEnd;

PeerRequestSpec::PeerRequestSpec(const upstream::UpstreamRequest& to_origin, std::string lines)
    : method(to_origin.head->method),
      method_name(to_origin.head->method_name),
      origin_path(to_origin.head->path),
      origin_authority(to_origin.authority),
      origin_lines(to_origin.block),
      origin_hash(to_origin.hash),
      edge_path(origin_path),
      edge_lines(std::move(lines)),
      attempt_tracer(to_origin.tracer),
      has_body(to_origin.has_body),
      body_length(to_origin.body_length),
      upgrade(to_origin.upgrade) {}

PeerFetch::PeerFetch(stats::ThreadCounters& counters, std::shared_ptr<WorkerPeerConnections> peers,
                     const PeerRoute& route, PeerRequestSpec spec, StartOrigin origin,
                     upstream::FetchHandler& handler)
    : peers_(std::move(peers)),
      counters_(counters),
      route_(route),
      spec_(std::move(spec)),
      origin_(std::move(origin)),
      handler_(handler),
      hedge_timer_(peers_->loop(), [this] { send_hedged_request(); }),
      wait_timer_(peers_->loop(), [this] { on_long_wait(); }) {
  spec_.peer_header.accepts_digest = true;
  peers_->peer_table().peer_request_counts().hedges.count_request(peers_->loop().now_ms());
  try_next_route_step();
}

PeerFetch::~PeerFetch() {
  if (spec_.selector && !attempts_.empty())
    spec_.selector->record_cancellation(attempts_.back()->has_sent_heartbeat());
  for (const auto& attempt : attempts_) attempt->record_outcome(HopEnd::kAbandoned);
  while (!attempts_.empty()) drop_attempt(*attempts_.back());
}

void PeerFetch::try_next_route_step() {
  using Use = PeerSelector::Use;
  while (next_ < route_.size) {
    PeerRouteStep step = route_.steps[next_++];
    const Use use =
        spec_.selector ? spec_.selector->choose_use(describe_peer(step), step.is_cache_only) : Use::kFull;
    if (use != Use::kFull) counters_.add(stats::kHopsPassedOver, stats::PassedOver::kBreaker);
    step.is_cache_only = step.is_cache_only || use == Use::kCacheOnly;
    if (use != Use::kNone) return send_to_peer(step);
  }
  send_to_origin();
}

void PeerFetch::send_to_peer(const PeerRouteStep& step) {
  wire::PeerRequestHeader peer_header = spec_.peer_header;
  peer_header.role = step.role;
  const std::optional<std::string> value = wire::serialize(peer_header);
  // If the client address or request ID cannot be serialized, omit both.
  if (!value) {
    spec_.peer_header.client.clear();
    spec_.peer_header.request_id.clear();
    peer_header = spec_.peer_header;
    peer_header.role = step.role;
  }
  std::string lines;
  // Make the peer answer from its cache only. min-fresh excludes stale responses, which the peer would
  // revalidate with the origin. This header must precede the client's Cache-Control, because the first of
  // duplicate directives wins.
  if (step.is_cache_only) http::append_field(lines, "Cache-Control", "only-if-cached, min-fresh=1");
  lines += spec_.edge_lines;
  http::append_field(lines, wire::PeerRequestHeader::kField,
                     value ? *value : wire::serialize(peer_header).value_or(""));
  upstream::UpstreamRequest request;
  request.block = lines;
  request.authority = spec_.edge_authority;
  request.has_body = spec_.has_body;
  request.body_length = spec_.body_length;
  request.upgrade = spec_.upgrade;
  request.unsized_body_grace_ms = spec_.origin_pause_ms;
  // The short timeouts between edges only serve to try another path, which an unsafe request cannot do.
  if (!http::is_safe_method(spec_.method) && spec_.peer_header.is_optional)
    request.timeout_grace_ms = spec_.origin_pause_ms;
  start_attempt(step, request);
  arm_hedge_timer(*attempts_.back());
}

void PeerFetch::send_to_origin() {
  next_ = route_.size + 1;
  hedge_timer_.cancel();
  upstream::UpstreamRequest request;
  request.block = spec_.origin_lines;
  request.authority = spec_.origin_authority;
  request.hash = spec_.origin_hash;
  start_attempt(PeerRouteStep(), request);
}

void PeerFetch::start_attempt(const PeerRouteStep& step, upstream::UpstreamRequest& request) {
  http::RequestHead head;
  head.method = spec_.method;
  head.method_name = spec_.method_name;
  head.path = step.role == wire::PeerRequestRole::kNone ? spec_.origin_path : spec_.edge_path;
  request.head = &head;
  request.tracer = spec_.attempt_tracer;
  if (step.role != wire::PeerRequestRole::kNone) request.tier = wire::name_of(step.role);
  attempts_.push_back(
      std::make_unique<PeerRequestAttempt>(*this, *peers_, counters_, step, /*is_hedge=*/!attempts_.empty()));
  PeerRequestAttempt& added = *attempts_.back();
  if (spec_.selector) {
    spec_.selector->begin_attempt(describe_peer(step));
    wait_timer_.arm(kWaitCheckMs);
  }
  if (!added.is_origin_request()) request.site_requests = added.count_for_site(spec_.site_requests);
  added.set_fetch(added.is_origin_request() ? origin_(request, added)
                                            : peers_->upstream_group(step.edge).start_fetch(request, added));
}

void PeerFetch::arm_hedge_timer(const PeerRequestAttempt& attempt) {
  hedge_timer_.cancel();
  if (attempts_.size() > 1) return;
  const PeerTable& table = peers_->peer_table();
  // A short pause of an edge, or a lost packet, must not send requests for its stored responses to the
  // origin.
  const std::int64_t least_ms = next_ < route_.size ? 0 : table.config().first_byte_timeout_ms / 4;
  if (const auto after_ms = table.hedge_delay_ms(attempt.route_step().edge))
    hedge_timer_.arm(std::max(*after_ms, least_ms));
}

void PeerFetch::send_hedged_request() {
  if (winner_ != nullptr || attempts_.size() != 1 || is_route_exhausted()) return;
  if (!peers_->peer_table().peer_request_counts().hedges.try_consume(peers_->loop().now_ms())) {
    counters_.add(stats::kHedges, stats::HedgeEnd::kOverBudget);
    return;
  }
  counters_.add(stats::kHedges, stats::HedgeEnd::kSent);
  try_next_route_step();
}

// An edge that sends heartbeats meets no timeout, so only other requests can show that its wait is useless.
void PeerFetch::on_long_wait() {
  if (winner_ != nullptr || attempts_.empty()) return;
  wait_timer_.arm(kWaitCheckMs);
  PeerRequestAttempt& attempt = *attempts_.back();
  if ((attempt.has_sent_heartbeat() || attempt.is_origin_request()) && spec_.selector->should_stop_waiting())
    on_attempt_failed(
        attempt, HopEnd::kOutrun,
        {ErrorCode::kTimeout, ErrorSource::kOrigin, true, "the origin hangs for the other edge"});
}

// Cancels the hedge timer, because the peer is working on the request. Another edge would have to wait for
// the same upstream.
void PeerFetch::on_attempt_activity(PeerRequestAttempt&) { hedge_timer_.cancel(); }

void PeerFetch::on_attempt_head(PeerRequestAttempt& attempt, const http::ResponseHead& head,
                                std::optional<std::uint64_t> length, bool no_body) {
  if (!attempt.is_origin_request()) {
    const bool has_one_fill_header = head.fields.count(http::FieldId::kMeridianFill) == 1;
    const std::string_view fill_header = head.fields.value(http::FieldId::kMeridianFill);
    const std::optional<wire::PeerResponseHeader> fill =
        has_one_fill_header ? wire::parse_peer_response_header(fill_header) : std::nullopt;
    // Skip the cache key check for a relayed request that bypasses the cache, because it has no key.
    const bool is_pass = spec_.peer_header.relay == wire::PeerRelayMode::kPass;
    if (!fill || (!is_pass && fill->key_hash != spec_.key_hash)) {
      record_rejection(head, has_one_fill_header && head.status >= 400 ? wire::parse_peer_refusal(fill_header)
                                                                       : std::nullopt);
      const bool refused = refusal_.has_value();
      // Report the invalid response to the peer's circuit breaker as a failure, even if a half-open trial
      // request was already counted as a success.
      //
      // Do not report a 4xx: the peer may just have stricter request limits, and a client must not be able to
      // open the breaker.
      const auto pass = attempt.fetch().diagnostics().trial ? CircuitBreaker::Admission::kTrial
                                                            : CircuitBreaker::Admission::kNormal;
      if (!refused && head.status / 100 != 4)
        peers_->peer_table().edges()[attempt.route_step().edge].group->record_outcome(
            0, pass, upstream::AttemptOutcome::kFailed, 0, peers_->loop().now_ms());
      return on_attempt_failed(attempt, refused ? HopEnd::kRefused : HopEnd::kUnproven,
                               {ErrorCode::kInvalid, ErrorSource::kOrigin, true,
                                "the other edge refused, or answered for another key"});
    }
    // Reject the response if the peer has different rules for the site, or runs a release that does not
    // report them.
    if (fill->rules != spec_.peer_header.rules)
      return on_attempt_failed(
          attempt, HopEnd::kRefused,
          {ErrorCode::kInvalid, ErrorSource::kOrigin, true, "the other edge has other rules for the site"});
    const bool is_only_one = is_route_exhausted() && attempts_.size() == 1;
    if (attempt.route_step().is_cache_only && head.status == kGatewayTimeout && !is_only_one)
      return on_attempt_failed(
          attempt, HopEnd::kAbsent,
          {ErrorCode::kNotFound, ErrorSource::kOrigin, true, "the other edge has not stored the response"});
    if (spec_.is_usable && !spec_.is_usable(head, *fill))
      return on_attempt_failed(
          attempt, HopEnd::kOutdated,
          {ErrorCode::kInvalid, ErrorSource::kOrigin, true, "the other edge's answer is older than a purge"});
    if (spec_.selector && !is_route_exhausted() &&
        spec_.selector->should_repeat(describe_peer(attempt.route_step()), head.status,
                                      find_source(attempt, *fill)))
      return on_attempt_failed(
          attempt, head.status / 100 == 4 ? HopEnd::kRefused : HopEnd::kFailed,
          {ErrorCode::kInvalid, ErrorSource::kOrigin, true, "the origin fails for the other edge"});
    const PeerTable& table = peers_->peer_table();
    const bool is_from_here = table.edges()[attempt.route_step().edge].region == table.region();
    peer_response_ = PeerResponseInfo{*fill, is_from_here, is_from_here && attempt.route_step().is_cache_only,
                                      attempt.last_activity_gap_ms()};
    peer_response_->edge = table.edges()[attempt.route_step().edge].name;
    peer_response_->route = route_kind(attempt.route_step());
  }
  select_winning_attempt(attempt);
  if (spec_.selector) report_head_to_selector(attempt, head, length, no_body);
  // An announced digest is checked even if the body is empty.
  if (!attempt.is_origin_request() && peer_response_->fill.has_digest)
    verify_body(peer_response_->fill.length);
  handler().on_head(head, length, no_body);
}

void PeerFetch::report_head_to_selector(const PeerRequestAttempt& attempt, const http::ResponseHead& head,
                                        std::optional<std::uint64_t> length, bool no_body) {
  using enum PeerSelector::Source;
  // A request to the origin that was rerouted through another edge may have been answered from its cache.
  const PeerSelector::Source source = peer_response_ ? find_source(attempt, peer_response_->fill)
                                      : head.fields.has(http::FieldId::kMeridianFill) ? kCache
                                                                                      : kOrigin;
  if (peer_response_ && peer_response_->fill.has_digest) length = peer_response_->fill.length;
  const bool is_timed =
      !no_body && upstream::classify_response_body(head, length) < upstream::ResponseKind::kUnsized;
  spec_.selector->record_head(describe_peer(attempt.route_step()), head.status, source, is_timed);
}

void PeerFetch::on_attempt_body(SharedBytes bytes) {
  if (spec_.selector) spec_.selector->record_body(bytes.size);
  handler().on_body(std::move(bytes));
}

void PeerFetch::on_attempt_done(const http::FieldList& trailers) {
  if (spec_.selector) spec_.selector->record_success();
  handler().on_done(trailers);
}

PeerSelector::Peer PeerFetch::describe_peer(const PeerRouteStep& step) const {
  if (step.role == wire::PeerRequestRole::kNone) return {};
  const PeerTable& table = peers_->peer_table();
  const PeerEdge& edge = table.edges()[step.edge];
  return {edge.name, edge.region == table.region() ? std::string_view() : edge.region,
          step.role == wire::PeerRequestRole::kShield};
}

// Records why a peer rejected the request. Also sets `is_unprocessed_` if the origin certainly did not
// process the request:
// - The peer refused it explicitly.
// - The peer generated a 400 itself, which unlike an origin's 400 has no Via header. An older release does
//   that for a relayed request that bypasses the cache.
void PeerFetch::record_rejection(const http::ResponseHead& head,
                                 std::optional<wire::PeerRefusalReason> refusal) {
  refusal_ = refusal;
  const bool is_own_page =
      !head.fields.has(http::FieldId::kMeridianFill) && !head.fields.has(http::FieldId::kVia);
  is_unprocessed_ = refusal || (head.status == 400 && is_own_page);
}

void PeerFetch::verify_body(std::optional<std::uint64_t> length) {
  verifier_ = std::make_unique<BodyDigestVerifier>(peers_->loop(), winner_->fetch(), handler_, length,
                                                   [this](wire::BodyRecordError error, std::uint64_t bytes) {
                                                     return handle_digest_failure(error, bytes);
                                                   });
}

// Suspends a peer whose body failed digest verification, so that the next request takes another path. Its
// circuit breaker would not open, because the response head counted as a success.
Error PeerFetch::handle_digest_failure(wire::BodyRecordError error, std::uint64_t verified_bytes) {
  const PeerTable& table = peers_->peer_table();
  const std::uint16_t edge = winner_->route_step().edge;
  counters_.add(stats::kPeerDigestFailures);
  std::string message = "a body from edge " + table.edges()[edge].name + " failed its check after " +
                        std::to_string(verified_bytes) + " bytes: " + std::string(wire::describe(error));
  if (table.suspend_edge(edge, peers_->loop().now_ms())) {
    process_logger().warning(message + "; that edge is not asked for `peers.breaker_open`");
  }
  return {ErrorCode::kInvalid, ErrorSource::kOrigin, true, std::move(message)};
}

void PeerFetch::select_winning_attempt(PeerRequestAttempt& attempt) {
  winner_ = &attempt;
  hedge_timer_.cancel();
  attempt.record_outcome(HopEnd::kAnswered);
  if (attempt.is_hedge()) counters_.add(stats::kHedges, stats::HedgeEnd::kWon);
  while (attempts_.size() > 1) {
    PeerRequestAttempt& other = *attempts_[attempts_.front().get() == winner_ ? 1 : 0];
    other.record_outcome(HopEnd::kOutrun);
    drop_attempt(other);
  }
}

void PeerFetch::drop_attempt(PeerRequestAttempt& attempt) {
  const auto found = std::find_if(attempts_.begin(), attempts_.end(),
                                  [&](const auto& one) { return one.get() == &attempt; });
  CHECK(found != attempts_.end());
  std::unique_ptr<PeerRequestAttempt> dropped = std::move(*found);
  attempts_.erase(found);
  if (!dropped->is_origin_request() && !dropped->has_responded())
    peers_->adopt_detached_attempt(std::move(dropped));
}

void PeerFetch::on_attempt_failed(PeerRequestAttempt& attempt, HopEnd end, const Error& error) {
  // Before the head, an edge's failure only leads to the next route.
  if (spec_.selector && (&attempt == winner_ || attempt.is_origin_request()))
    spec_.selector->record_failure();
  if (&attempt == winner_) return handler().on_error(error);
  attempt.record_outcome(end);
  failed_route_ = route_of(attempt);
  if (end == HopEnd::kFailed) {
    const upstream::FetchDiagnostics& failed = attempt.fetch().diagnostics();
    refusal_.reset();
    is_unprocessed_ = !failed.is_sent || failed.fault == upstream::NetworkPathFault::kNoConnection ||
                      attempt.was_closed_before_arrival();
  }
  const bool was_last = attempt.is_origin_request();
  const Error kept = error;
  // Remove the failed attempt. If a cache-only peer reported a miss, keep reading that response in the
  // background, so that the connection can be reused.
  const auto found = std::find_if(attempts_.begin(), attempts_.end(),
                                  [&](const auto& one) { return one.get() == &attempt; });
  std::unique_ptr<PeerRequestAttempt> over = std::move(*found);
  attempts_.erase(found);
  if (end == HopEnd::kAbsent) peers_->adopt_detached_attempt(std::move(over));
  peer_response_.reset();
  // Wait for the other attempt if one is still running.
  if (!attempts_.empty()) return;
  if (was_last || is_route_exhausted()) return handler_.on_error(kept);
  try_next_route_step();
}

void PeerFetch::send_body(std::string_view bytes) {
  if (!attempts_.empty()) attempts_.back()->fetch().send_body(bytes);
}

void PeerFetch::finish_body(std::string_view trailer_block) {
  if (!attempts_.empty()) attempts_.back()->fetch().finish_body(trailer_block);
}

bool PeerFetch::can_accept_body_bytes() const {
  return !attempts_.empty() && attempts_.back()->fetch().can_accept_body_bytes();
}

void PeerFetch::pause() {
  if (spec_.selector) spec_.selector->set_paused(true);
  if (verifier_) return verifier_->pause();
  if (winner_ != nullptr) winner_->fetch().pause();
}

void PeerFetch::resume() {
  if (spec_.selector) spec_.selector->set_paused(false);
  if (verifier_) return verifier_->resume();
  if (winner_ != nullptr) winner_->fetch().resume();
}

const upstream::FetchDiagnostics& PeerFetch::diagnostics() const {
  const PeerRequestAttempt* shown = winner_ != nullptr  ? winner_
                                    : attempts_.empty() ? nullptr
                                                        : attempts_.back().get();
  return shown == nullptr ? no_info_ : shown->fetch().diagnostics();
}

stats::FetchRoute PeerFetch::route_kind(const PeerRouteStep& step) const {
  const PeerTable& table = peers_->peer_table();
  if (table.edges()[step.edge].region == table.region()) return stats::FetchRoute::kPeer;
  return spec_.peer_header.relay == wire::PeerRelayMode::kNone ? stats::FetchRoute::kShield
                                                               : stats::FetchRoute::kRelay;
}

std::optional<PeerFetch::Route> PeerFetch::route_of(const PeerRequestAttempt& attempt) const {
  if (attempt.is_origin_request()) return attempt.fetch().last_route();
  const PeerRouteStep& step = attempt.route_step();
  return Route{route_kind(step), peers_->peer_table().edges()[step.edge].name,
               attempt.fetch().diagnostics().reused};
}

std::optional<PeerFetch::Route> PeerFetch::last_route() const {
  return attempts_.empty() ? failed_route_ : route_of(*attempts_.back());
}

}  // namespace meridian::edge

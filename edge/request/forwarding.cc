#include "edge/request/forwarding.h"

#include <algorithm>
#include <utility>

#include "edge/request/error_page.h"
#include "edge/request/grpc_call.h"
#include "edge/request/stale_use.h"
#include "edge/store/stored_object.h"
#include "lib/base/check.h"
#include "lib/http/forwarding.h"
#include "lib/http/vary.h"
#include "lib/net/descriptors.h"

namespace meridian::edge {
namespace {

// Where a fetch that is stored was answered, where that is not the origin itself.
std::string_view detail_of(stats::Tier tier) {
  return tier == stats::Tier::kPeer ? "peer" : tier == stats::Tier::kShield ? "shield" : "";
}

// Whether what the fill has learnt is that the response is for one asker only.
bool is_private(const Fill& fill) {
  return fill.view().verdict == Fill::Verdict::kAlone && !fill.object() && fill.head().status != 0 &&
         !fill.head().may_keep;
}

// A WebSocket of HTTP/2 needs no new connection of its client, so no listener keeps it out of the reserve of
// descriptors. Half of the reserve stays for other requests.
bool is_deep_in_reserve(const Stream& origin, double reserve_share) {
  return origin.fd() >= (descriptor_limit() - kDescriptorsForOperators) * (1 - reserve_share / 2);
}

// Whether the response is kept by a guess that does not hold for this request.
bool is_for_strangers(const RequestState& state, const Fill& fill, const Fill::View& view) {
  if (view.verdict == Fill::Verdict::kObject) return !state.may_have(fill.object()->meta());
  return view.verdict == Fill::Verdict::kStream && !state.may_have(fill.head().meta);
}

// Whether the request selects the variant that the fill brings.
bool selects_variant(const RequestState& state, const FillHead& head) {
  if (head.vary.empty()) return true;
  std::string variant = state.key.entry();
  http::append_variant(head.vary, state.head().fields, state.use().vary_policy, variant);
  return variant == head.variant;
}

// Whether the request may wait for the fetch of another request, and others for its own.
bool may_collapse(const RequestState& state) {
  if (!state.cache().collapse || state.hit_for_miss || state.rounds >= kMaxRounds) return false;
  // An answer to a request with credentials is rarely one for others; one that the client wants validated may
  // not come from a fetch that began before it.
  const http::RequestHead& head = state.head();
  if (head.method == http::Method::kHead || head.fields.has(http::FieldId::kAuthorization)) return false;
  if (state.outcome.miss == http::MissReason::kRequest || state.says_no_store()) return false;
  // What must be validated for each request cannot be shared by several (RFC 9111 section 5.2.2.4).
  if (!state.object) return true;
  const ObjectMeta& meta = state.object->meta();
  return (meta.flags & http::kStoredNoCache) == 0 && meta.lifetime_s != 0;
}

}  // namespace

Forwarding::Forwarding(LoopContext& context, RequestState& state, Caller& caller, LimitCheck& limit_check,
                       HopService& hops, FillFinder& finder, BodySlices& slices, Response& response,
                       FormChoice& forms, StepWalker& walker)
    : context_(context),
      state_(state),
      caller_(caller),
      limits_(limit_check),
      hops_(hops),
      finder_(finder),
      slices_(slices),
      response_(response),
      forms_(forms),
      walker_(walker),
      seat_(context, *this),
      hints_(context, state, caller),
      wait_timer_(context.loop(), [this] { walker_.walk(stop_waiting()); }) {}

Step Forwarding::ask() {
  if (state_.site->has_base_path && http::leaves_root(state_.head().path)) {
    return state_.refuse(400, {ErrorCode::kInvalid, ErrorSource::kClient, false,
                               "the path leads out of the site: it has more \"..\" than folders"});
  }
  state_.outcome.forwarded = true;
  hops_.show_progress();
  hints_.send_known();
  if (state_.bypasses_cache) return ask_alone(false);
  if (!state_.hit_for_miss && finder_.expects_personal()) state_.hit_for_miss = state_.skips_peers = true;
  return may_collapse(state_) ? ask_shared() : ask_alone(true);
}

Step Forwarding::ask_shared() {
  state_.outcome.result = stats::CacheResult::kMiss;
  if (finder_.asks_for_range() && !asks_for_own_range_) {
    std::shared_ptr<Fill> whole = finder_.find_whole();
    if (whole && follow(std::move(whole))) return settle();
  }
  if (limits_.judges_fetch()) {
    // To follow a running fetch costs the origin nothing.
    if (std::shared_ptr<Fill> running = finder_.find_shared()) {
      if (running->is_slow() && may_use_stale(state_)) return use_stale("origin-slow");
      if (follow(std::move(running))) return settle();
    }
    if (const std::optional<Step> instead = turn_away()) return *instead;
  }
  bool joined = false;
  std::shared_ptr<Fill> fill = finder_.join_or_make(finder_.shared_key(), joined);
  if (!joined) return lead(std::move(fill), true, true);
  if (fill->is_slow() && may_use_stale(state_)) return use_stale("origin-slow");
  return follow(std::move(fill)) ? settle() : ask_alone(true);
}

Step Forwarding::ask_alone(bool may_store) {
  if (const std::optional<Step> instead = turn_away()) return *instead;
  state_.outcome.result = !may_store            ? stats::CacheResult::kPass
                          : state_.hit_for_miss ? stats::CacheResult::kHitForMiss
                                                : stats::CacheResult::kMiss;
  return lead(finder_.make_alone(), false, may_store);
}

// Nothing: the origin may be asked. Another edge gets no stale copy, as it can ask elsewhere.
std::optional<Step> Forwarding::turn_away() {
  const bool has_stale =
      state_.object && state_.reuse.stale_if_error && !state_.is_partly_held && caller_.edge() == nullptr;
  if (limits_.admit_fetch(has_stale)) return std::nullopt;
  if (!has_stale) {
    state_.forget_object();
    return Step::kRefuse;
  }
  state_.outcome.result = stats::CacheResult::kStale;
  state_.outcome.tier = stats::Tier::kRam;
  return Step::kDeliver;
}

bool Forwarding::follow(std::shared_ptr<Fill> fill) {
  if (!finder_.may_wait_for(*fill) || !hops_.may_wait_for(*fill) || !seat_.follow(std::move(fill)))
    return false;
  const config::CachePolicyConfig& cache = state_.cache();
  wait_timer_.arm(may_use_stale(state_) ? std::min(cache.collapse_wait_ms, cache.stale_wait_ms)
                                        : cache.collapse_wait_ms);
  return true;
}

Step Forwarding::lead(std::shared_ptr<Fill> fill, bool is_shared, bool may_store) {
  const http::Method method = state_.head().method;
  FetchPlan plan = finder_.plan();
  if (is_shared) plan.collapse_key = fill->key();
  plan.may_store = may_store && method == http::Method::kGet;
  plan.validate = may_store;
  plan.stale = may_store ? state_.object : Ref<const Object>();
  plan.validate_range = plan.stale && finder_.validates_range();
  plan.stale_if_error = state_.object && state_.reuse.stale_if_error;
  plan.client_validates = !state_.object && state_.hit_for_miss && state_.skips_peers;
  ClientRequest request = caller_.for_fetch();
  request.call = begin_call(state_);
  // A call changes nothing that is stored, so it ends at the origin as soon as its client has left.
  plan.unsafe = !http::is_safe(method) && !request.call;
  plan.tunnel = state_.outcome.miss == http::MissReason::kUpgrade && state_.site->config.upgrade;
  CHECK(seat_.lead(fill));
  if (may_store && may_use_stale(state_)) wait_timer_.arm(state_.cache().stale_wait_ms);
  fetch_ = &finder_.make_fetch(std::move(plan), std::move(fill));
  if (std::optional<HintLearner::Visit> visit = hints_.visit()) fetch_->learn_hints(*std::move(visit));
  fetch_->start(std::move(request), this);
  if (state_.exchange->has_request_body()) state_.exchange->read_body();
  return Step::kWait;
}

void Forwarding::on_fill_progress() {
  if (!seat_.is_taken() || state_.is_finished) return;
  walker_.walk(state_.is_responding ? Step::kBody : state_.awaits_form ? Step::kForm : settle());
}

// What the fill's verdict means for this request.
Step Forwarding::settle() {
  const Fill::View view = seat_.view();
  if (const std::string_view why = why_stale_if_error(state_, seat_.fill(), view); !why.empty())
    return use_stale(why);
  if (!seat_.leads() && is_for_strangers(state_, seat_.fill(), view)) return ask_again();
  switch (view.verdict) {
    case Fill::Verdict::kPending:
      return Step::kWait;
    case Fill::Verdict::kStream:
      return seat_.leads() || view.body != Fill::Body::kBroken ? Step::kStream : ask_again();
    case Fill::Verdict::kAlone:
      if (!seat_.leads()) return ask_again();
      return seat_.fill().object() ? take_object() : Step::kStream;
    case Fill::Verdict::kObject:
      return take_object();
    case Fill::Verdict::kFailed: {
      Error error = seat_.fill().error();
      // The validation came to nothing; see OriginFetch::take_not_modified.
      if (error.code == ErrorCode::kCancelled && error.retryable && state_.rounds++ < kMaxRounds) {
        leave();
        state_.forget_object();
        return Step::kLookup;
      }
      return state_.refuse_for(std::move(error));
    }
  }
  CHECK(false);
}

// The response may not be shared: those who waited ask for themselves, at once and all together. Where a
// range that is not this one's has begun an object in the store that all can use, or was about a version of
// it that is no more, the store is asked again.
Step Forwarding::ask_again() {
  const Fill& fill = seat_.fill();
  state_.skips_peers = state_.skips_peers || is_private(fill);
  const bool has_begun_slices =
      fill.view().verdict == Fill::Verdict::kAlone && !fill.object() && fill.head().sliced;
  const bool look = state_.rounds < kMaxRounds && (state_.is_partly_held || has_begun_slices);
  leave();
  if (look) return slices_.restart();
  state_.hit_for_miss = true;
  return Step::kAsk;
}

Step Forwarding::use_stale(std::string_view why) {
  RequestOutcome& outcome = state_.outcome;
  outcome.detail = why;
  outcome.collapsed = !seat_.leads();
  outcome.result = stats::CacheResult::kStale;
  outcome.tier = stats::Tier::kRam;
  leave();
  return Step::kDeliver;
}

// No head has come in time: what is stored answers, while the fetch goes on; or a follower asks for itself.
Step Forwarding::stop_waiting() {
  const config::CachePolicyConfig& cache = state_.cache();
  if (!may_use_stale(state_) || (!seat_.leads() && cache.collapse_wait_ms < cache.stale_wait_ms)) {
    context_.sheet().add(stats::kLimits, stats::Limit::kCollapseWait);
    finder_.note_vain_wait();
    return ask_again();
  }
  context_.sheet().add(stats::kLimits, stats::Limit::kStaleWait);
  seat_.fill().set_slow();
  if (fetch_ != nullptr) std::exchange(fetch_, nullptr)->go_on_behind();
  return use_stale("origin-slow");
}

// The origin confirmed what is stored.
Step Forwarding::take_object() {
  if (!seat_.leads() || seat_.fill().is_from_cache()) limits_.forgive_fetch();
  state_.object = seat_.fill().object();
  RequestOutcome& outcome = state_.outcome;
  outcome.collapsed = !seat_.leads();
  outcome.result = stats::CacheResult::kRevalidated;
  outcome.tier = stats::Tier::kRam;
  outcome.fwd_status = seat_.fill().fwd_status();
  outcome.stored = true;
  state_.judged = context_.store().judge(*state_.object, state_.key.text, state_.hash);
  const std::int64_t now_s = context_.now_s();
  state_.reuse.ttl_s = times_of(state_.object->meta(), state_.judged, now_s).ttl_at(now_s);
  leave();
  return Step::kDeliver;
}

Step Forwarding::stream() {
  const FillHead& head = seat_.fill().head();
  RequestOutcome& outcome = state_.outcome;
  // In HTTP/2 every 2xx says that the WebSocket is open (RFC 8441 section 5).
  if (outcome.miss == http::MissReason::kUpgrade && head.status / 100 == 2 &&
      state_.head().version == http::Version::kHttp2) {
    return state_.refuse(502, {ErrorCode::kInvalid, ErrorSource::kOrigin, false,
                               "the origin did not switch to the WebSocket protocol"});
  }
  if (!seat_.leads()) {
    if (!selects_variant(state_, head)) {
      leave();
      ++state_.rounds;
      return Step::kLookup;
    }
    if (finder_.asks_for_range() && !asks_for_own_range_ && !finder_.serves_range(seat_.fill())) {
      asks_for_own_range_ = true;
      leave();
      return Step::kAsk;
    }
    outcome.collapsed = true;
    outcome.result = stats::CacheResult::kCollapsed;
    context_.sheet().add(stats::kCollapsed);
  }
  wait_timer_.cancel();
  outcome.tier = head.tier;
  if (!seat_.leads() || seat_.fill().is_from_cache()) limits_.forgive_fetch();
  outcome.fwd_status = head.status;
  outcome.stored = head.stored;
  const bool is_personal =
      outcome.miss == http::MissReason::kPersonalCookie || outcome.miss == http::MissReason::kIdentity;
  outcome.detail = is_personal   ? http::token_of(outcome.miss)
                   : head.stored ? detail_of(head.tier)
                                 : head.reason;
  state_.object.reset();
  Response::Source source;
  source.status = head.status;
  source.phrase = head.phrase;
  // Fields for the one who asked (private="x", a stripped Set-Cookie) are not for those who follow.
  source.block = seat_.leads() || head.stored_block.empty() ? head.block : head.stored_block;
  source.response_time_s = head.meta.response_time_s;
  source.age_s = head.meta.initial_age_s;
  source.length = head.length;
  source.no_body = head.no_body;
  source.is_flowing = true;
  if (hops_.describes_fill())
    hops_.describe(head.meta, {}, {head.own.lines, head.own.tag_words(), 0}, head.may_keep);
  if (state_.site->compresses) return forms_.begin_fill(seat_, source);
  // The leader hears of the head before the first byte of the body, and is woken for that.
  const bool awaits_body =
      seat_.leads() && seat_.fill().produced_bytes() == 0 && seat_.view().body == Fill::Body::kFlowing;
  const Step next = response_.begin(source);
  return next == Step::kBody && awaits_body ? Step::kWait : next;
}

void Forwarding::take_body(std::string_view bytes, bool last, const http::FieldList& trailers) {
  if (fetch_ == nullptr) {
    // The origin has answered or failed already: the rest of the body is of no use to anybody.
    if (!last) state_.exchange->close_after();
    return;
  }
  if (!bytes.empty()) {
    body_bytes_ += bytes.size();
    context_.sheet().add_n(stats::kOriginBytesOut, bytes.size());
    const std::uint64_t limit = state_.site->config.body_limit_bytes;
    if (limit > 0 && body_bytes_ > limit) {
      context_.sheet().add(stats::kLimits, stats::Limit::kBody);
      fetch_->fail({ErrorCode::kTooLarge, ErrorSource::kClient, false,
                    "the request's body is larger than the site allows"});
      return;
    }
    fetch_->send_body(bytes);
  }
  if (fetch_ == nullptr) return;
  if (last) {
    std::string block;
    const SiteAccess* const access = state_.site->access.get();
    for (const http::Field& field : trailers) {
      if (access == nullptr || !access->is_identity_header(field.name))
        http::append_field(block, field.name, field.value);
    }
    fetch_->finish_body(block);
  } else if (fetch_->body_writable()) {
    state_.exchange->read_body();
  }
}

std::string Forwarding::trailers_for(const Error& error) {
  // A response of an announced length cannot end early.
  if (!seat_.is_taken() || !http::is_grpc_call(state_.head()) || seat_.fill().head().length) return {};
  state_.outcome.error = error.context;
  return fail_call(status_for(error), error, state_, context_.sheet());
}

void Forwarding::on_upgraded(const http::ResponseHead& response, std::unique_ptr<Stream> origin,
                             Slice early) {
  fetch_ = nullptr;
  leave();
  if (state_.head().version == http::Version::kHttp2 &&
      is_deep_in_reserve(*origin, state_.view->table->config().reserve_share)) {
    context_.sheet().add(stats::kLimits, stats::Limit::kReserve);
    return walker_.walk(state_.refuse(503, {ErrorCode::kRefused, ErrorSource::kEdge, true,
                                            "too few file descriptors are left for another WebSocket"}));
  }
  upgrade_.origin = std::move(origin);
  upgrade_.early = std::move(early);
  upgrade_.block.clear();
  http::append_end_to_end(response.fields, {}, {}, upgrade_.block);
  http::append_field(upgrade_.block, "Connection", "upgrade");
  http::append_field(upgrade_.block, "Upgrade", response.fields.value(http::FieldId::kUpgrade));
  walker_.walk(Step::kTunnel);
}

void Forwarding::leave() {
  if (!seat_.is_taken()) return;
  wait_timer_.cancel();
  if (state_.is_finished) {
    seat_.fill().set_served();
    if (http::is_grpc_call(state_.head())) note_call_end(seat_.fill().head(), state_, context_.sheet());
  }
  seat_.leave();
}

void Forwarding::forget() {
  if (seat_.is_taken() && http::is_grpc_call(state_.head()))
    note_call_end(http::GrpcCode::kCancelled, state_, context_.sheet());
  leave();
  if (fetch_ != nullptr) std::exchange(fetch_, nullptr)->forget_request();
}

void Forwarding::reset() {
  body_bytes_ = 0;
  asks_for_own_range_ = false;
  hints_.reset();
}

}  // namespace meridian::edge

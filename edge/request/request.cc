#include "edge/request/request.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

#include "config/values.h"
#include "edge/certificates/held_certificates.h"
#include "edge/fill/connection_login.h"
#include "edge/request/client_geo.h"
#include "edge/request/connection_check.h"
#include "edge/request/request_pool.h"
#include "lib/base/check.h"
#include "lib/http/conditional.h"
#include "lib/http/forwarding.h"
#include "lib/http/http1.h"

namespace meridian::edge {
namespace {

// WebSocket (RFC 6455) is let through, and what the site names: other protocols are not spoken to blindly. Of
// several that a client offers each must be one of these. HTTP/1.0 has no Upgrade (RFC 9110 section 7.8).
bool wants_upgrade(const http::RequestHead& request, const config::SiteConfig& site) {
  const http::FieldList& fields = request.fields;
  if (!fields.has(http::FieldId::kUpgrade) || request.version == http::Version::kHttp10 ||
      !http::ConnectionOptions(fields).upgrade())
    return false;
  bool may = false;
  http::for_each_member(fields.value(http::FieldId::kUpgrade), [&](std::string_view protocol) {
    const std::string_view name = protocol.substr(0, protocol.find('/'));
    const auto is_it = [name](const std::string& allowed) {
      return http::equals_ignoring_case(allowed, name);
    };
    may = (request.method == http::Method::kGet && http::equals_ignoring_case(protocol, "websocket")) ||
          std::any_of(site.upgrades.begin(), site.upgrades.end(), is_it);
    return may;
  });
  return may;
}

// kNone: the cache takes part.
http::MissReason why_bypass(const RequestState& state) {
  const http::RequestHead& request = state.head();
  if (wants_upgrade(request, state.site->config)) return http::MissReason::kUpgrade;
  if (request.method != http::Method::kGet && request.method != http::Method::kHead)
    return http::MissReason::kMethod;
  if (!state.cache().enabled || !state.identity_lines.empty()) return http::MissReason::kBypass;
  if (state.is_identified || uses_connection_login(*state.exchange, state.use().group))
    return http::MissReason::kIdentity;
  if (request.fields.has(http::FieldId::kCookie) &&
      http::has_cookie(request.fields, state.cache().cookies.personal))
    return http::MissReason::kPersonalCookie;
  if (state.exchange->has_request_body()) return http::MissReason::kRequestBody;
  if (http::needs_origin_judgement(request.fields.present())) return http::MissReason::kPrecondition;
  return http::MissReason::kNone;
}

Step deny(RequestState& state) {
  const config::DenyStatus status = state.site->config.deny;
  std::string_view why = "the site does not allow this request";
  if (status == config::DenyStatus::k404) why = "there is nothing at this address";
  if (status == config::DenyStatus::k410) why = "the content at this address is gone";
  if (status == config::DenyStatus::k451) why = "this is not available to you for legal reasons";
  return state.refuse(std::stoi(show(config::Choice<config::DenyStatus>{}, status)),
                      {ErrorCode::kRefused, ErrorSource::kClient, false, std::string(why)});
}

// HTTP-01 of ACME. Nothing: the request is for a site.
std::optional<Step> answer_challenge(LoopContext& context, const RequestState& state, Caller& caller,
                                     Response& response) {
  const http::RequestHead& request = state.head();
  if (!request.path.starts_with(HeldCertificates::kChallengePath) || request.method != http::Method::kGet ||
      caller.edge() != nullptr || context.certificates() == nullptr)
    return std::nullopt;
  const std::optional<std::string> proof = context.certificates()->answer(caller.authority(), request.path);
  if (!proof) return std::nullopt;
  return response.send_text(200, "text/plain", *proof);
}

// What a purge has led to goes by a name of its own.
void name_purge(RequestState& state) {
  const bool is_soft = state.judged.verdict == Judgement::kStale;
  RequestOutcome& outcome = state.outcome;
  if (outcome.miss == http::MissReason::kStale && is_soft) outcome.miss = http::MissReason::kSoftPurged;
  if (outcome.miss == http::MissReason::kNoCache && !is_soft) outcome.miss = http::MissReason::kUnconfirmed;
  if (state.reuse.verdict == http::Reuse::Verdict::kStaleWhileRevalidate && is_soft)
    outcome.detail = http::token_of(http::MissReason::kSoftPurged);
}

// What lacks of a body, or what the disk has lost of it, is fetched by slices where that can be; else the
// whole of it is a miss, and so is what a disk has that does not answer.
void look_at_detached_body(RequestState& state, Store& store, const BodySlices& slices) {
  const bool is_whole = store.has_body(*state.object);
  if (is_whole && !store.disk_hangs()) return;
  state.is_partly_held = !is_whole && slices.can_fill();
  if (state.is_partly_held) return;
  if (!is_whole) store.remove_if(*state.object);
  state.forget_object();
}

void count_judged(stats::Sheet& sheet, Judgement verdict) {
  sheet.add(stats::kPurgeJudged, static_cast<stats::PurgeVerdict>(verdict));
}

}  // namespace

template <auto kHolds, auto kTake>
Step Request::take(Request& request) {
  CHECK((request.state_.*kHolds)());
  return (request.*kTake)();
}

template <auto kHolds, auto kPart, auto kTake>
Step Request::take_in(Request& request) {
  CHECK((request.state_.*kHolds)());
  return ((request.*kPart).*kTake)();
}

// What must hold for a step, and what it does. A step that is taken without that ends the process.
const Request::StepFunction Request::kSteps[] = {
    /* kSite */ &Request::take<&RequestState::is_open, &Request::choose_site>,
    /* kRules */ &Request::take_in<&RequestState::has_site, &Request::rules_, &RuleChoice::apply>,
    /* kAccess */ &Request::take<&RequestState::has_site, &Request::check_access>,
    /* kRequire */ &Request::take_in<&RequestState::has_site, &Request::access_, &AccessCheck::begin>,
    /* kAdmit */ &Request::take<&RequestState::has_site, &Request::admit>,
    /* kKey */ &Request::take<&RequestState::has_site, &Request::make_key>,
    /* kLookup */ &Request::take<&RequestState::has_key, &Request::look_up>,
    /* kRecall */ &Request::take_in<&RequestState::has_key, &Request::search_, &StoredSearch::recall>,
    /* kJudge */ &Request::take<&RequestState::has_object, &Request::judge>,
    /* kDeliver */ &Request::take<&RequestState::has_object, &Request::deliver>,
    /* kSlices */ &Request::take_in<&RequestState::has_object, &Request::slices_, &BodySlices::prepare>,
    /* kAsk */ &Request::take_in<&RequestState::has_site, &Request::forwarding_, &Forwarding::ask>,
    /* kStream */ &Request::take_in<&RequestState::has_site, &Request::forwarding_, &Forwarding::stream>,
    /* kForm */ &Request::take_in<&RequestState::has_site, &Request::forms_, &FormChoice::go_on>,
    /* kBody */ &Request::take<&RequestState::has_head, &Request::send_body>,
    /* kFinish */ &Request::take<&RequestState::has_head, &Request::finish>,
    /* kTunnel */ &Request::take<&RequestState::has_site, &Request::open_tunnel>,
    /* kRefuse */ &Request::take<&RequestState::has_refusal, &Request::refuse>,
};

Request::Request(LoopContext& context, RequestPool& pool)
    : context_(context),
      pool_(pool),
      caller_(context, state_),
      region_(context, state_, caller_),
      rules_(context, state_, caller_),
      limits_(context, state_, caller_),
      hops_(context, state_, caller_),
      access_(context, state_, caller_, rules_, hops_, pool.verified(), *this),
      outlet_(state_),
      finder_(context, state_, caller_),
      search_(context, state_, *this),
      response_(context, state_, caller_, hops_, outlet_),
      forms_(context, state_, caller_, response_, outlet_, *this),
      slices_(context, state_, caller_, limits_, hops_, finder_, outlet_, *this),
      forwarding_(context, state_, caller_, limits_, hops_, finder_, slices_, response_, forms_, *this),
      rest_(context, state_, caller_, finder_, search_, slices_, forwarding_.seat(), outlet_, *this),
      body_(context, state_, outlet_, forwarding_.seat(), rest_, slices_, *this),
      purge_(context, state_, caller_, response_, *this),
      question_(context, state_, response_, *this) {}

void Request::begin(http::Exchange& exchange) {
  state_.begin(exchange);
  exchange.set_handler(this);
  walk(Step::kSite);
}

void Request::walk(Step step) {
  static_assert(std::size(kSteps) == static_cast<std::size_t>(Step::kWait));
  while (step != Step::kWait) step = kSteps[static_cast<std::size_t>(step)](*this);
}

Step Request::choose_site() {
  // A request that has waited for purges goes on with the sites that it was let in by.
  if (!has_waited_) state_.view = context_.view();
  if (caller_.edge() == nullptr && hops_.is_claimed() && !hops_.admit()) return Step::kRefuse;
  if (const wire::HopAsk* const edge = caller_.edge()) {
    if (edge->accepts_digest) {
      if (!digest_sender_) digest_sender_ = std::make_unique<DigestSender>();
      state_.exchange = &digest_sender_->wrap(*state_.exchange, *this);
    }
    // What it passes on has its client's scheme: no client is to ask, nor to make this edge look broken.
    if (edge->scheme.empty() && question_.is_asked()) return question_.answer();
    if (edge->least_seq > context_.purges().applied_seq()) return catch_up();
  }
  if (state_.view->table->config().acme) {
    if (const std::optional<Step> answer = answer_challenge(context_, state_, caller_, response_))
      return *answer;
  }
  state_.site_index = context_.sites().find(caller_.authority(), *state_.view);
  if (state_.site_index >= SiteTable::kRegionHost && !region_.arrive()) {
    context_.sheet().add(stats::kUnknownHost);
    if (state_.view->table->size() == 0) {
      return state_.refuse(503, {ErrorCode::kUnavailable, ErrorSource::kEdge, true,
                                 "this edge is waiting for its configuration from the control plane"});
    }
    return state_.refuse(
        421, {ErrorCode::kNotFound, ErrorSource::kClient, false, "no site is configured for this host"});
  }
  state_.site = state_.use().site.get();
  return state_.site->rules ? Step::kRules : Step::kAccess;
}

// The edge that asks has applied a purge that has not come here yet. It comes in a moment, or this edge is
// cut off: then another one is asked.
Step Request::catch_up() {
  const std::int64_t most_ms = state_.view->peers->table().config().behind_wait_ms;
  if (std::exchange(has_waited_, true) || most_ms == 0) return hops_.refuse(wire::HopRefusal::kBehind);
  context_.sheet().add(stats::kHopsWaited);
  pool_.catching_up().wait(*this, caller_.edge()->least_seq, most_ms);
  return Step::kWait;
}

Step Request::check_access() {
  const http::RequestHead& request = state_.head();
  const config::SiteConfig& config = state_.site->config;
  // What follows a CONNECT may be meant for the tunnel that there will not be.
  if (request.method == http::Method::kConnect) state_.exchange->close_after();
  if (request.method == http::Method::kConnect || request.method == http::Method::kTrace) {
    return state_.refuse(405,
                         {ErrorCode::kRefused, ErrorSource::kClient, false, "this method is not supported"});
  }
  if (request.method == http::Method::kPurge) return purge_.begin();
  if (!limits_.admit_request()) return Step::kRefuse;
  // Another edge would keep an answer for requests that its own rules tell apart otherwise.
  if (caller_.edge() && caller_.edge()->rules != state_.site->rule_choice)
    return hops_.refuse(wire::HopRefusal::kUnable);
  // The edge that asks has found nothing of the kind, and knows more of the client.
  if (caller_.edge() && (config.redirect || config.deny != config::DenyStatus::kOff))
    return hops_.refuse(wire::HopRefusal::kUnable);
  if (config.deny != config::DenyStatus::kOff) return deny(state_);
  if (state_.site->checks_connection) {
    if (const std::optional<Step> answer =
            ConnectionCheck(context_, state_, caller_, rules_, response_).run())
      return *answer;
  }
  if (config.redirect) return response_.send_redirect();
  if (!config.methods.empty() &&
      std::find(config.methods.begin(), config.methods.end(), request.method_name) == config.methods.end()) {
    return state_.refuse(
        405, {ErrorCode::kRefused, ErrorSource::kClient, false, "the site does not allow this method"});
  }
  if (request.fields.has(http::FieldId::kMaxForwards) &&
      http::max_forwards(request).action == http::MaxForwards::Action::kAnswer) {
    return response_.send_options();
  }
  if (request.fields.has(http::FieldId::kCdnLoop) &&
      http::cdn_loop_count(request.fields, context_.name()) > 1) {
    context_.sheet().add(stats::kLoops);
    return state_.refuse(508, {ErrorCode::kRefused, ErrorSource::kEdge, false,
                               "request loop: this request has been through this CDN already"});
  }
  if (config.body_limit_bytes > 0 &&
      state_.exchange->request_length().value_or(0) > config.body_limit_bytes) {
    context_.sheet().add(stats::kLimits, stats::Limit::kBody);
    return state_.refuse(413, {ErrorCode::kTooLarge, ErrorSource::kClient, false,
                               "the request's body is larger than the site allows"});
  }
  return state_.site->access ? Step::kRequire : admit();
}

Step Request::admit() {
  const config::SiteConfig& config = state_.site->config;
  if (!limits_.admit_verified()) return Step::kRefuse;
  if (state_.site->compresses) forms_.edit_request();
  state_.outcome.miss = why_bypass(state_);
  state_.bypasses_cache = state_.outcome.miss != http::MissReason::kNone;
  // Another edge that asks has done this.
  if (state_.site->needs_place && !caller_.edge()) {
    if (config.region_redirect.enabled && region_.applies()) {
      if (config.region_redirect.min_body_bytes == 0) return response_.send_to_region();
      state_.may_leave = true;
    }
    if (config.client_geo) state_.place(client_geo(caller_.place(), !state_.bypasses_cache));
  }
  return Step::kKey;
}

Step Request::make_key() {
  const http::RequestHead& request = state_.head();
  const bool bypass = state_.bypasses_cache;
  // Unsafe requests have a key too: it is what they invalidate. "*" (OPTIONS) has none.
  if (bypass && http::is_safe(request.method)) {
    state_.forget_key();
    // No key, but requests for one path still go to one origin where hashing balances.
    state_.hash = hash_of_key(request.path);
    return Step::kAsk;
  }
  if (request.path.empty() || request.path[0] != '/') return Step::kAsk;
  const http::UriError error = state_.is_key_made
                                   ? http::UriError::kNone
                                   : http::make_key(caller_.scheme(), caller_.authority(), request.path,
                                                    state_.use().uri_policy, state_.key);
  if (error == http::UriError::kNone) {
    state_.hash = hash_of_key(state_.key.text);
    return bypass ? Step::kAsk : Step::kLookup;
  }
  if (!bypass) {
    return state_.refuse(400, {ErrorCode::kInvalid, ErrorSource::kClient, false,
                               "the request target is invalid: " + std::string(http::token_of(error))});
  }
  state_.forget_key();
  return Step::kAsk;
}

Step Request::look_up() {
  const Lookup found = search_.look_up();
  is_purged_ = is_purged_ || found.purged;
  state_.is_partly_held = false;
  if (state_.object && state_.object->detached_body() != nullptr)
    look_at_detached_body(state_, context_.store(), slices_);
  if (state_.object) {
    if (!state_.judged.alive()) count_judged(context_.sheet(), state_.judged.verdict);
    context_.record_use(state_.variant.empty() ? state_.hash : state_.object->key_hash(), *state_.object);
    state_.outcome.forwarded = false;
    return Step::kJudge;
  }
  if (search_.wants_recall(found)) return Step::kRecall;
  state_.outcome.miss = is_purged_ ? http::MissReason::kPurged : found.reason;
  if (is_purged_) count_judged(context_.sheet(), Judgement::kDead);
  state_.hit_for_miss = state_.hit_for_miss || found.hit_for_miss;
  state_.skips_peers = state_.skips_peers || found.hit_for_miss;
  Step next = Step::kAsk;
  if (found.parts && state_.wants_range() && deliver_part(next)) return next;
  if (http::wants_only_if_cached(state_.head().fields, caller_.reuse_policy())) {
    return state_.refuse(504, {ErrorCode::kNotFound, ErrorSource::kClient, false,
                               "no response is stored, and the request said only-if-cached"});
  }
  return Step::kAsk;
}

// From a stored part (206): only a single range that lies wholly within it, and only while it may be used.
bool Request::deliver_part(Step& next) {
  Judged judged;
  Ref<const Object> part = search_.find_part(judged);
  if (!part || !state_.may_have(part->meta())) return false;
  state_.outcome.miss = http::MissReason::kPartial;
  const std::int64_t now_s = context_.now_s();
  const http::Reuse reuse = http::decide_reuse(times_of(part->meta(), judged, now_s), state_.head().fields,
                                               now_s, caller_.reuse_policy());
  if (!reuse.serve()) return false;
  const std::optional<PartMatch> match = match_part(state_, *part, now_s);
  if (!match) return false;
  state_.reuse = reuse;
  state_.judged = judged;
  // It asks for the same range again, as there is no whole response that could be refreshed.
  if (reuse.verdict == http::Reuse::Verdict::kStaleWhileRevalidate) finder_.refresh();
  state_.object = std::move(part);
  state_.outcome.miss = http::MissReason::kNone;
  state_.outcome.result =
      reuse.verdict == http::Reuse::Verdict::kFresh ? stats::CacheResult::kHit : stats::CacheResult::kStale;
  search_.note_source_tier();
  next = response_.begin_part(*match);
  return true;
}

Step Request::judge() {
  const std::int64_t now_s = context_.now_s();
  state_.reuse = http::decide_reuse(times_of(state_.object->meta(), state_.judged, now_s),
                                    state_.head().fields, now_s, caller_.reuse_policy());
  state_.outcome.miss = state_.reuse.reason;
  if (!state_.judged.alive()) name_purge(state_);
  switch (state_.reuse.verdict) {
    case http::Reuse::Verdict::kFresh:
    case http::Reuse::Verdict::kStaleAllowed:
      return Step::kDeliver;
    case http::Reuse::Verdict::kStaleWhileRevalidate:
      finder_.refresh();
      return Step::kDeliver;
    case http::Reuse::Verdict::kValidate:
      return Step::kAsk;
    case http::Reuse::Verdict::kOnlyIfCached:
      return state_.refuse(504, {ErrorCode::kNotFound, ErrorSource::kClient, false,
                                 "the stored response is stale, and the request said only-if-cached"});
  }
  CHECK(false);
}

Step Request::deliver() {
  if (state_.is_partly_held && !slices_.is_prepared() && state_.object->detached_body() != nullptr)
    return Step::kSlices;
  if (state_.outcome.result == stats::CacheResult::kLocal) {
    state_.outcome.result = state_.reuse.verdict == http::Reuse::Verdict::kFresh ? stats::CacheResult::kHit
                                                                                 : stats::CacheResult::kStale;
    search_.note_source_tier();
  }
  if (!state_.site->compresses && !is_packed(state_.object->meta()))
    return response_.begin(response_.describe_object());
  const Step next = forms_.begin_object();
  // Another edge would take the wait for a form for silence, and ask elsewhere.
  if (next == Step::kWait) hops_.show_progress();
  return next;
}

Step Request::send_body() { return body_.pump() == ResponseBody::Progress::kAll ? finish() : Step::kWait; }

Step Request::finish() {
  state_.is_finished = true;
  slices_.leave();
  forwarding_.leave();
  state_.exchange->finish(body_.trailers());
  return Step::kWait;
}

Step Request::refuse() {
  slices_.leave();
  forwarding_.leave();
  state_.outcome.error = state_.refuse_error.context;
  if (!state_.is_responding) return response_.send_error();
  // The head has promised what cannot be kept: only a cut connection tells the client so.
  state_.exchange->abort();
  return Step::kWait;
}

Step Request::open_tunnel() {
  Forwarding::Upgrade upgrade = forwarding_.take_upgrade();
  const std::string block = response_.edit_upgrade(std::move(upgrade.block));
  const std::string_view blocks[] = {block};
  http::ResponseStart start;
  start.status = 101;
  start.blocks = blocks;
  RequestOutcome& outcome = state_.outcome;
  outcome.status = 101;
  outcome.result = stats::CacheResult::kTunnel;
  outcome.tier = stats::Tier::kOrigin;
  outcome.first_byte_ms = context_.loop().now_ms() - state_.exchange->started_ms();
  // The exchange has nothing more to tell once its stream is gone: this request is counted before.
  http::Exchange& exchange = *state_.exchange;
  pool_.release(*this, true);
  http::Exchange::Tunnel tunnel = exchange.upgrade(start);
  if (tunnel.unsent.size > 0) {
    upgrade.early = Slice::copy_of(std::string(tunnel.unsent.view()).append(upgrade.early.view()));
  }
  pool_.tunnels().add(context_.view()->table->config().limits.tunnel_timeout_ms, std::move(tunnel.stream),
                      std::move(tunnel.early), std::move(upgrade.origin), std::move(upgrade.early));
  return Step::kWait;
}

void Request::on_request_body(std::string_view bytes, bool last, const http::FieldList& trailers) {
  forwarding_.take_body(bytes, last, trailers);
}

void Request::on_drained() {
  body_.on_drained();
  if (state_.has_head()) walk(Step::kBody);
}

void Request::on_closed(bool completed) {
  if (has_waited_) pool_.catching_up().forget(*this);
  search_.leave();
  slices_.leave();
  forwarding_.forget();
  pool_.release(*this, completed && state_.is_finished);
}

void Request::reset() {
  hops_.reset();
  caller_.reset();
  rules_.reset();
  access_.reset();
  limits_.reset();
  state_.reset();
  has_waited_ = is_purged_ = false;
  outlet_.reset();
  search_.reset();
  forms_.reset();
  slices_.reset();
  forwarding_.reset();
  rest_.reset();
  body_.reset();
  purge_.reset();
  question_.reset();
}

}  // namespace meridian::edge

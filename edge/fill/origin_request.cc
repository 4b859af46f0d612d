#include "edge/fill/origin_request.h"

#include <algorithm>
#include <utility>

#include "config/site_settings.h"
#include "edge/fill/rerouting_fetch.h"
#include "edge/forms/form_head.h"
#include "edge/peers/shield_monitor.h"
#include "edge/store/judge.h"
#include "lib/http/cache_control.h"
#include "lib/http/cookies.h"
#include "lib/http/forwarding.h"
#include "lib/http/location.h"
#include "lib/http/vary.h"
#include "lib/steering/map.h"
#include "lib/wire/ring.h"
#include "origin/upstream/attempt_watcher.h"

namespace meridian::edge {

void OriginRequest::take_for_refresh(ClientRequest&& request) {
  take(std::move(request));
  keep();
  request_.has_body = false;
  request_.body_length.reset();
  kept_->head().method = http::Method::kGet;
  kept_->head().method_name = "GET";
}

void OriginRequest::keep() {
  kept_.emplace(head_by_key());
  kept_id_.assign(request_.request_id);
  request_.head = &kept_->head();
  request_.scheme = kept_->head().scheme;
  request_.authority = kept_->head().authority;
  request_.request_id = kept_id_;
}

http::RequestHead OriginRequest::head_by_key() const {
  http::RequestHead head = *request_.head;
  head.scheme = request_.scheme;
  head.authority = request_.authority;
  return head;
}

// WebDAV clients name the place to which they move or copy by the scheme and host that they know. An origin
// that is reached by others takes that for a foreign server. The path alone names the same place (RFC 4918
// section 10.3), unless origins have paths of their own.
void OriginRequest::shorten_destination(std::optional<http::RequestHead>& changed) const {
  const http::RequestHead& head = *request_.head;
  if (head.method_name != "MOVE" && head.method_name != "COPY") return;
  const http::Field* const destination = head.fields.find("Destination");
  if (destination == nullptr) return;
  const config::SiteConfig& site = scope_.site().config;
  bool is_known_otherwise = site.host_header == config::HostHeader::kOrigin;
  const std::string scheme = std::string(request_.scheme) + "://";
  for (const config::OriginConfig& origin : site.origins) {
    is_known_otherwise = is_known_otherwise || !origin.url.starts_with(scheme);
    if (origin.url.find('/', origin.url.find("://") + 3) != std::string::npos) return;
  }
  const auto path =
      http::behind_origin_name(destination->value, scheme + std::string(request_.authority), {});
  if (!is_known_otherwise || !path || !path->starts_with('/')) return;
  if (!changed) changed.emplace(head);
  for (std::size_t i = 0; i < changed->fields.size(); ++i) {
    http::Field& field = changed->fields.at(i);
    if (http::equals_ignoring_case(field.name, "Destination")) field.value = *path;
  }
}

void OriginRequest::append_fields(Receiver receiver, std::string& lines) const {
  const FetchPlan& plan = scope_.plan;
  const bool to_edge = receiver != Receiver::kOrigin;
  const config::SiteConfig& site = scope_.site().config;
  const config::ForwardingConfig& forwarding = site.forwarding;
  std::optional<http::RequestHead> changed;  // where fields lack that have no number, or are the site's own
  if (!to_edge && !site.request_headers.empty()) {
    changed.emplace(*request_.head);
    for (const config::HeaderValue& header : site.request_headers) changed->fields.remove(header.name);
  }
  const http::FieldId id_field = scope_.site().request_id_field;
  if (id_field == http::FieldId::kOther && !forwarding.request_id_header.empty()) {
    if (!changed) changed.emplace(*request_.head);
    changed->fields.remove(forwarding.request_id_header);
  }
  if (!to_edge && request_.head->method == http::Method::kOther) shorten_destination(changed);
  const http::RequestHead& head = changed ? *changed : *request_.head;
  http::ForwardPolicy policy;
  policy.via_name = scope_.context.name();
  policy.forwarded = forwarding.forwarded && !to_edge;
  policy.x_forwarded = forwarding.x_forwarded && !to_edge;
  policy.cdn_loop = !to_edge;
  policy.trusted_client = request_.trusts_client;
  policy.address_header = request_.address_header;
  policy.for_cache = plan.validate;
  http::ForwardFacts facts;
  facts.client_address = request_.direct_client;
  facts.proxied_client = request_.proxied_client;
  facts.scheme = request_.scheme;
  facts.host = plan.validate ? plan.authority() : request_.authority;

  http::FieldSet without = {http::FieldId::kXRequestId};
  if (!forwarding.request_id_header.empty() && id_field != http::FieldId::kOther) without.add(id_field);
  // This edge has written it, or the one that asks; see ClientGeo.
  if (!site.client_geo) without.add(http::FieldId::kClientGeo);
  if (request_.watcher) {
    without.add({http::FieldId::kTraceparent, http::FieldId::kTracestate});
    if (!request_.watcher->state().empty())
      http::append_field(lines, "tracestate", request_.watcher->state());
  }
  if (plan.validate && !plan.client_validates) {
    without.add(http::FieldId::kIfNoneMatch);
    without.add(http::FieldId::kIfModifiedSince);
    // A refresh, or the validation of a whole response, asks for the whole.
    if (plan.own_range || (plan.stale && !plan.validate_range)) {
      without.add(http::FieldId::kRange);
      without.add(http::FieldId::kIfRange);
    }
  }
  // The site does not listen to its clients' directives; another edge would.
  if (receiver == Receiver::kEdge && !site.cache.honour_client) {
    without.add(http::FieldId::kCacheControl);
    without.add(http::FieldId::kPragma);
  }
  const bool asks_plain = !to_edge && scope_.site().compresses;
  if (asks_plain) append_plain_request_fields(head.fields, site.request_headers, without, lines);
  const bool reduce = !asks_plain && plan.validate && site.cache.normalise_accept_encoding &&
                      head.fields.has(http::FieldId::kAcceptEncoding);
  if (reduce) without.add(http::FieldId::kAcceptEncoding);
  // What several visitors get must not depend on a cookie that the cache does not tell apart.
  const std::vector<std::string>& ignored = site.cache.cookies.ignore;
  const bool sifts = plan.validate && !ignored.empty() && head.fields.has(http::FieldId::kCookie);
  if (sifts) without.add(http::FieldId::kCookie);
  http::append_origin_request_fields(head, policy, facts, without, lines);
  if (reduce) {
    std::string joined;
    std::string reduced;
    http::append_reduced_encoding(head.fields.combined(http::FieldId::kAcceptEncoding, joined),
                                  scope_.use().vary_policy, reduced);
    http::append_field(lines, "Accept-Encoding", reduced);
  }
  if (std::string cookies; sifts && http::append_cookies_without(ignored, head.fields, cookies))
    http::append_field(lines, "Cookie", cookies);
  if (!forwarding.request_id_header.empty() && !to_edge)
    http::append_field(lines, forwarding.request_id_header, request_.request_id);
  // A request with these lines bypasses all caches.
  if (!request_.identity_lines.empty()) lines.append(request_.identity_lines);
  if (!to_edge) {
    for (const config::HeaderValue& header : site.request_headers) {
      if (!header.value.empty()) http::append_field(lines, header.name, header.value);
    }
  }
  if (plan.tunnel) http::append_field(lines, "Upgrade", head.fields.value(http::FieldId::kUpgrade));
}

// What may be given to others is asked for by the host of the key, and by the spelling of path and query that
// it is kept for (lib/http/target_uri.h): an origin that builds URLs from these must not let one client's
// spelling stand in what all get.
upstream::Request OriginRequest::to_origin(http::RequestHead& head, std::string_view conditions) {
  const FetchPlan& plan = scope_.plan;
  sent_ms_ = scope_.context.loop().now_ms();
  std::string& lines = scope_.context.scratch();
  lines.clear();
  append_fields(Receiver::kOrigin, lines);
  if (!conditions.empty()) lines.append(conditions);
  if (plan.own_range || request_.head->fields.has(http::FieldId::kRange)) {
    http::FieldList sent;
    http::parse_block(lines, sent);
    sent_range_ = http::range_unit_of(sent);
  }
  head.method = request_.head->method;
  head.method_name = request_.head->method_name;
  head.path = plan.validate ? plan.target() : request_.head->path;
  upstream::Request asked;
  asked.head = &head;
  asked.block = lines;
  if (scope_.site().config.host_header == config::HostHeader::kClient)
    asked.authority = plan.validate ? plan.authority() : request_.authority;
  asked.has_body = request_.has_body;
  if (request_.has_body) asked.body_length = request_.body_length;
  asked.upgrade = plan.tunnel;
  asked.takes_trailers =
      !plan.validate && http::list_has(request_.head->fields.value(http::FieldId::kTe), "trailers");
  asked.call = request_.call;
  asked.client_connection = request_.client_connection;
  asked.pinned = request_.pinned;
  asked.hash = plan.hash;
  asked.watcher = request_.watcher;
  return asked;
}

std::unique_ptr<upstream::Fetch> OriginRequest::send(std::string_view conditions,
                                                     upstream::FetchHandler& handler) {
  http::RequestHead head;
  const upstream::Request asked = to_origin(head, conditions);
  if (!scope_.view->peers) return scope_.use().group->start(asked, handler);
  std::unique_ptr<upstream::Fetch> fetch;
  if (request_.holder || (!request_.skips_peers && may_use_other_caches()))
    fetch = ask_peers(asked, conditions, handler);
  if (!fetch) fetch = start_origin(asked, conditions, handler);
  return fetch;
}

std::unique_ptr<upstream::Fetch> OriginRequest::send_to_origin(std::string_view conditions,
                                                               upstream::FetchHandler& handler) {
  hops_ = nullptr;
  http::RequestHead head;
  return start_origin(to_origin(head, conditions), conditions, handler);
}

// A gRPC call needs HTTP/2 and a connection login needs its own connection, so neither can use a relay.
std::unique_ptr<upstream::Fetch> OriginRequest::start_origin(const upstream::Request& request,
                                                             std::string_view conditions,
                                                             upstream::FetchHandler& handler) {
  const std::shared_ptr<PeerView>& peers = scope_.view->peers;
  if (!peers || !peers->table().has_other_regions() || request.call || request.pinned)
    return scope_.use().group->start(request, handler);
  auto fetch = std::make_unique<ReroutingFetch>(scope_, *this, request, conditions, handler);
  rerouting_ = fetch.get();
  return fetch;
}

// If an edge of the route has answered, a hedged request to the origin has been destroyed.
const HopFetch::Answer* OriginRequest::answer_of_edge() const {
  if (hops_ != nullptr && hops_->answer() != nullptr) return hops_->answer();
  return rerouting_ == nullptr ? nullptr : rerouting_->answer();
}

// --- other edges: docs/internals/peer-protocol.md

// Only for what a store could answer; see may_collapse() in edge/request/forward/forwarding.cc. An edge that
// lacks purges cannot tell another one which purges that one has to know.
bool OriginRequest::may_use_other_caches() const {
  const FetchPlan& plan = scope_.plan;
  const http::Method method = request_.head->method;
  return plan.validate && scope_.site().rule_choice.size() <= wire::kMostHopText && !plan.key.empty() &&
         !request_.has_body && !plan.tunnel && !scope_.context.purges().distrusts() &&
         (method == http::Method::kGet || method == http::Method::kHead) &&
         !request_.head->fields.has(http::FieldId::kAuthorization);
}

RouteQuestion OriginRequest::route_question() const {
  const PeerTable& table = scope_.view->peers->table();
  const config::SiteConfig& site = scope_.site().config;
  RouteQuestion question;
  question.hash = wire::Ring::hash_of(scope_.plan.key);
  question.came = request_.hop_role;
  question.own = table.own();
  table.add_shield(scope_.use().shield, config::may_leave_regions(site), scope_.context.loop().now_ms(),
                   question);
  if (site.serve_from) {
    question.may_serve = [&from = *site.serve_from,
                          &countries = scope_.view->table->config().fleet_regions](const RegionRing& region) {
      const auto known = countries.find(region.name);
      return steering::Fence{from.regions, from.countries}.allows(
          region.name, known == countries.end() ? geo::Country() : known->second);
    };
  }
  question.wall_ms = scope_.context.loop().wall_ms();
  question.choices = table.config().choices;
  question.load_bound = table.config().load_bound;
  question.load_least = table.config().load_least;
  return question;
}

HopRoute OriginRequest::choose_edges() const {
  const PeerView& peers = *scope_.view->peers;
  const PeerTable& table = peers.table();
  if (request_.holder) {
    const bool is_near = table.edges()[*request_.holder].region == table.region();
    const wire::HopRole role = is_near ? wire::HopRole::kShieldPeer : wire::HopRole::kShield;
    return {.steps = {HopStep{role, *request_.holder, true}}, .size = 1};
  }
  const auto state_of = [&peers](std::uint16_t edge) { return peers.state_of(edge); };
  RouteQuestion question = route_question();
  const HopRoute route = choose_route(question, state_of);
  ShieldMonitor* const monitor = table.shield_monitor(scope_.site().config);
  if (monitor == nullptr) return route;
  // A request that goes to the key's owner in this region leaves the trial to that edge.
  const auto steps = route.view();
  const auto first = std::find_if(steps.begin(), steps.end(), [](const HopStep& s) { return !s.from_store; });
  const bool may_be_trial = first != steps.end() && first->role == wire::HopRole::kShield;
  if (monitor->admits(may_be_trial, scope_.plan.hash, scope_.context.loop().now_ms())) return route;
  question.shield_share = 0;
  return choose_route(question, state_of);
}

HopAsking::Shield OriginRequest::monitored_shield() const {
  if (request_.holder) return {};
  const config::SiteConfig& site = scope_.site().config;
  const auto log_change = [this, &site](bool is_bypassed) {
    scope_.context.log("site " + site.name + ": the shield " + site.shield +
                       (is_bypassed ? " gets 5xx from the origin while other regions do not; bypassing it"
                                    : " works again"));
  };
  return {site.shield, scope_.view->peers->table().shield_monitor(site), log_change};
}

// Nothing: there is no other edge to ask.
std::unique_ptr<upstream::Fetch> OriginRequest::ask_peers(const upstream::Request& to_origin,
                                                          std::string_view conditions,
                                                          upstream::FetchHandler& handler) {
  const HopRoute route = choose_edges();
  stats::Sheet& sheet = scope_.context.sheet();
  sheet.add_n(stats::kHopsPassedOver, route.broken, stats::PassedOver::kBreaker);
  sheet.add_n(stats::kHopsPassedOver, route.loaded, stats::PassedOver::kLoad);
  if (route.size == 0) return nullptr;

  // Whoever answers from its store waits for nobody.
  const auto steps = route.view();
  const auto waits = std::find_if(steps.begin(), steps.end(), [](const HopStep& s) { return !s.from_store; });
  if (waits != steps.end()) scope_.fill->hints().set_upstream_role(static_cast<std::uint8_t>(waits->role));
  HopFetch::StartOrigin origin;
  if (!request_.holder) {
    origin = [this, kept = std::string(conditions)](const upstream::Request& request,
                                                    upstream::FetchHandler& attempt) {
      return start_origin(request, kept, attempt);
    };
  }
  HopAsking asking = make_asking(to_origin, conditions, Receiver::kEdge);
  asking.shield = monitored_shield();
  auto fetch = std::make_unique<HopFetch>(sheet, scope_.view->peers, route, std::move(asking),
                                          std::move(origin), handler);
  hops_ = fetch.get();
  return fetch;
}

HopAsking OriginRequest::make_asking(const upstream::Request& to_origin, std::string_view conditions,
                                     Receiver receiver) const {
  const FetchPlan& plan = scope_.plan;
  const PeerTable& table = scope_.view->peers->table();
  std::string lines;
  if (receiver == Receiver::kEdge) append_max_age_for_peers(lines);
  append_fields(receiver, lines);
  lines.append(conditions);
  HopAsking asking(to_origin, std::move(lines));
  asking.edge_authority = plan.validate ? plan.authority() : request_.authority;
  asking.key_hash = plan.hash;
  if (plan.validate) asking.hop.least_seq = scope_.fill->began_seq();
  if (receiver == Receiver::kEdge) {
    asking.is_usable = [this](const http::ResponseHead& head, const wire::HopFill& fill) {
      // An edge of an earlier release may have stored a part as the whole.
      return !http::is_mislabelled_part(head.status, head.fields) && is_usable(head, fill);
    };
  }
  asking.hop.edge = table.self();
  asking.hop.region = table.region();
  asking.hop.client = request_.direct_client;
  asking.hop.proxied_client = request_.proxied_client;
  asking.hop.scheme = request_.scheme;
  asking.hop.request_id = request_.request_id;
  asking.hop.rules = scope_.site().rule_choice;
  if (scope_.site().access) asking.hop.access = scope_.site().access->digest();
  asking.hop.traced = request_.watcher != nullptr;
  return asking;
}

// A request that a cache could answer has already been to the shield, if it has one.
HopRoute OriginRequest::choose_relays() const {
  if (scope_.site().rule_choice.size() > wire::kMostHopText) return {};
  RouteQuestion question = route_question();
  if (may_use_other_caches() && !request_.skips_peers) question.shield = nullptr;
  if (scope_.plan.key.empty()) question.hash = scope_.plan.hash;
  const PeerView& peers = *scope_.view->peers;
  return edge::choose_relays(question, [&peers](std::uint16_t edge) { return peers.state_of(edge); });
}

std::unique_ptr<HopFetch> OriginRequest::send_to_relay(const HopStep& relay, std::string_view conditions,
                                                       upstream::FetchHandler& handler) {
  // The relay may be waiting for this edge. From now on its requests do not wait for this fill.
  CollapseHints& hints = scope_.fill->hints();
  hints.set_upstream_role(std::min(hints.upstream_role(), static_cast<std::uint8_t>(relay.role)));
  const bool is_cached = may_use_other_caches();
  http::RequestHead head;
  HopAsking asking = make_asking(to_origin(head, conditions), conditions,
                                 is_cached ? Receiver::kEdge : Receiver::kPassingRelay);
  asking.hop.relay = is_cached ? wire::HopRelay::kCached : wire::HopRelay::kPass;
  return std::make_unique<HopFetch>(scope_.context.sheet(), scope_.view->peers,
                                    HopRoute{.steps = {relay}, .size = 1}, std::move(asking), nullptr,
                                    handler);
}

// What was invalidated here is out of date elsewhere: an answer has to be younger. This field stands before
// the client's own, as the first of two equal directives counts; so it repeats what the client's says.
void OriginRequest::append_max_age_for_peers(std::string& lines) const {
  const auto removed_s = scope_.context.store().removal_time_s(scope_.plan.hash);
  if (!removed_s) return;
  http::CacheControl said;
  if (scope_.site().config.cache.honour_client) said = http::request_directives(request_.head->fields);
  std::int64_t most_s = std::max<std::int64_t>(scope_.context.now_s() - *removed_s - 1, 0);
  if (said.max_age_s) most_s = std::min(most_s, *said.max_age_s);
  http::append_field(lines, "Cache-Control",
                     "max-age=" + std::to_string(most_s) + (said.no_cache ? ", no-cache" : ""));
}

// Judges another edge's answer by the purges of this one. That edge had applied those that this one had when
// it asked. An answer that they have killed, or that is called fresh and is stale by them, is not used: the
// next edge is asked, or the origin at last.
bool OriginRequest::is_usable(const http::ResponseHead& head, const wire::HopFill& fill) const {
  const FetchPlan& plan = scope_.plan;
  const PurgeIndex& purges = scope_.context.purges();
  if (purges.is_newest(fill.fill_seq)) return true;
  TagList tags(scope_.site().config.cache.tags_max);
  if (head.fields.has(http::FieldId::kMeridianTags) && !parse_tag_words(head.fields, tags)) tags.set_more();
  const std::uint64_t asked_seq = scope_.fill->began_seq();
  const Judged judged =
      purges.judge({plan.key, plan.hash, scope_.site().id, tags.view()}, {fill.fill_seq, asked_seq});
  if (judged.verdict == Judgement::kStale) return judged.seq > asked_seq || fill.age_s >= fill.lifetime_s;
  // That edge may remember purges that are forgotten here.
  return judged.alive() ||
         (judged.verdict == Judgement::kUnsure && judged.seq <= asked_seq && !purges.distrusts());
}

}  // namespace meridian::edge

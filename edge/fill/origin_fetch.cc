#include "edge/fill/origin_fetch.h"

#include <algorithm>
#include <utility>

#include "edge/forms/form_head.h"
#include "edge/sites/site_rules.h"
#include "edge/store/stored_object.h"
#include "lib/base/check.h"
#include "lib/http/cookies.h"
#include "lib/http/invalidation.h"
#include "lib/http/reuse.h"
#include "lib/http/vary.h"

namespace meridian::edge {
namespace {

// Whether only the scripts of one other site may read the response (the Fetch standard, section 3.3). Many
// servers forget to say that it varies by Origin.
bool is_for_one_site(const http::FieldList& response) {
  const http::Field* const permission = response.find(kPermissionField);
  return permission != nullptr && permission->value != "*";
}

}  // namespace

OriginFetch::OriginFetch(LoopContext& context, std::shared_ptr<const SiteView> view, std::size_t site_index,
                         FetchPlan&& plan, std::shared_ptr<Fill> fill)
    : RunningFetch(fill->began_seq()),
      scope_(context, std::move(view), site_index, std::move(plan), std::move(fill)),
      request_(scope_),
      rules_(scope_, request_),
      revalidation_(scope_, rules_),
      keeper_(scope_, [this] { on_disk_room(); }) {
  context.board().produce(*scope_.fill, *this);
}

OriginFetch::~OriginFetch() { scope_.context.board().stop_producing(*scope_.fill); }

// --- asking

void OriginFetch::start(ClientRequest&& request, FetchAsker* asker) {
  asker_ = asker;
  background_ = asker == nullptr;
  if (background_)
    request_.take_for_refresh(std::move(request));
  else
    request_.take(std::move(request));
  revalidation_.check_purges();
  std::string validators;
  revalidation_.append_validators(validators);
  if (scope_.plan.own_range) validators.append(*scope_.plan.own_range);
  fetch_ = request_.send(validators, *this);
}

void OriginFetch::finish_body(std::string_view trailers) {
  sent_whole_body_ = true;
  if (fetch_) fetch_->finish_body(trailers);
}

void OriginFetch::on_request_writable() {
  if (asker_ != nullptr) asker_->on_request_writable();
}

void OriginFetch::forget_request() {
  if (asker_ != nullptr && phase_ != Phase::kEnded) request_.keep();
  asker_ = nullptr;
  if (request_.has_body() && !sent_whole_body_) {
    on_error({ErrorCode::kClosed, ErrorSource::kClient, false,
              "the client closed its connection before it had sent the whole request"});
  }
}

void OriginFetch::go_on_behind() {
  request_.keep();
  asker_ = nullptr;
  background_ = true;
}

// --- the head of the response

void OriginFetch::tell_phases() {
  if (asker_ != nullptr && fetch_) asker_->on_phases(fetch_->info().phases);
}

void OriginFetch::on_informational(const http::ResponseHead& head) {
  if (hints_ && head.status == 103) hints_->take_links(head.fields);
  if (asker_ != nullptr) asker_->on_informational(head);
}

void OriginFetch::on_upgraded(const http::ResponseHead& head, std::unique_ptr<Stream> stream, Slice early) {
  FetchAsker* const asker = std::exchange(asker_, nullptr);
  phase_ = Phase::kHeaded;
  if (asker != nullptr) asker->on_upgraded(head, std::move(stream), std::move(early));
  end();
}

void OriginFetch::on_head(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool no_body) {
  stats::Sheet& sheet = scope_.context.sheet();
  scope_.peer = request_.peer_answer();
  tell_phases();
  const std::shared_ptr<PeerView>& peers = scope_.context.view()->peers;
  if (scope_.peer != nullptr && !scope_.site().limits.empty() && peers &&
      peers->table().has_cached(head.fields))
    scope_.fill->set_from_cache();
  if (scope_.peer == nullptr) sheet.observe(stats::kOriginFirstByte, request_.elapsed_ms() * 1000);
  if (revalidation_.is_conditional() && head.status == 304) return take_not_modified(head);
  if (scope_.plan.stale && http::may_hide(head.status, times_of(scope_.plan.stale->meta()))) note_failure();
  if (revalidation_.is_conditional()) sheet.add(stats::kRevalidations, stats::Revalidation::kReplaced);
  if (scope_.plan.unsafe) invalidate(head);
  if (scope_.plan.validate && request_.head().method == http::Method::kHead)
    revalidation_.update_by_head(head);
  begin_response(head, length, no_body);
}

void OriginFetch::take_not_modified(const http::ResponseHead& head) {
  scope_.context.sheet().add(stats::kRevalidations, stats::Revalidation::kNotModified);
  Revalidation::Confirmed confirmed = revalidation_.confirm(head);
  if (!confirmed.object) {
    // Without the stored response there is nothing left to ask about: the next fetch gets all.
    scope_.context.store().remove_if(*scope_.plan.stale);
    scope_.plan.stale_if_error = false;
    return on_error({ErrorCode::kCancelled, ErrorSource::kOrigin, true, confirmed.refusal});
  }
  scope_.close_to_askers();
  // The connection is kept: on_done() follows.
  phase_ = Phase::kSettled;
  scope_.fill->publish_object(std::move(confirmed.object), 304, confirmed.shareable);
}

// Stale-if-error (RFC 5861 section 4): a request that may have the stored response in place of this failure
// takes it. The failure itself must not take that response's place in the store then.
void OriginFetch::note_failure() {
  // An early fetch asks no origin.
  if (phase_ != Phase::kAsking || scope_.plan.is_early) return;
  FetchPlan& plan = scope_.plan;
  scope_.context.sheet().add(stats::kRevalidations, plan.stale_if_error ? stats::Revalidation::kServedStale
                                                                        : stats::Revalidation::kFailed);
  if (plan.stale_if_error) plan.may_store = false;
}

void OriginFetch::invalidate(const http::ResponseHead& head) {
  LoopContext& context = scope_.context;
  const SiteRules rules(scope_.view->table);
  for (const std::string& url : http::invalidated_keys(request_.head_by_key(), head, {})) {
    std::string key;
    if (!rules.renames(url, key)) key = url;
    const std::uint64_t hash = hash_of_key(key);
    context.fills().invalidate(hash);
    context.store().note_removal(hash, context.now_s());
    remove_all(context.store(), key);
    context.sheet().add(stats::kInvalidations);
  }
  // Other spellings are known by the time of the removal; see StoredSearch.
  if (!scope_.plan.spelled.empty() && http::invalidates(request_.head().method, head.status))
    remove_all(context.store(), scope_.plan.spelled);
}

void OriginFetch::begin_response(const http::ResponseHead& head, std::optional<std::uint64_t> length,
                                 bool no_body) {
  http::StoreDecision decision = rules_.decide(head);
  const bool may_keep = decision.store();
  if (decision.store() && !rules_.keeps_here(length)) decision.reason = http::NotStored::kOtherEdge;
  if (decision.store() && !scope_.plan.may_store) decision.reason = http::NotStored::kSite;
  const bool slices = decision.store() && decision.partial && rules_.may_slice(head);
  if (decision.store() && !slices && length && !keeper_.fits(*length)) {
    decision.reason = http::NotStored::kTooLarge;
    scope_.context.sheet().add(stats::kLimits, stats::Limit::kMaxObject);
  }

  if (request_.head().fields.has(http::FieldId::kOrigin) && head.status < 400 &&
      head.fields.find(kPermissionField) == nullptr)
    scope_.context.fills().kinds().note(AnswerKinds::kind_of(scope_.plan.key, AnswerKinds::Asker::kOtherSite),
                                        AnswerKinds::Last::kAlone);

  FillHead fill_head = make_head(head, decision);
  fill_head.length = length;
  fill_head.no_body = no_body;
  fill_head.may_keep = may_keep;
  // Where nobody else can find the response, no purge has to know its tags.
  if (may_keep || !scope_.plan.collapse_key.empty()) {
    fill_head.own = rules_.edge_fields_of(head.fields, {});
    if (!may_keep) fill_head.own.lines.clear();
    scope_.edge_fields = fill_head.own;
  }
  if (hints_) {
    const bool is_guessed = (fill_head.meta.flags & http::kStoredGuessed) != 0;
    hints_->take_response(request_.head().fields, head,
                          may_keep && !is_guessed && rules_.may_share(decision.times));
  }
  bool shareable = false;
  if (fill_head.stored) {
    keeper_.begin(choose_key(head, decision.partial, fill_head), decision.partial);
    shareable = rules_.may_share(decision.times);
    note_kind(shareable, fill_head.vary, (fill_head.meta.flags & http::kStoredGuessed) != 0);
  } else if (scope_.plan.may_store) {
    scope_.count_not_stored(decision.reason);
    mark_not_shareable(head.status, decision.reason);
  }
  // Whoever wants another part of a sliced body, or the same one later, finds what the store has by then.
  if (slices && keeper_.begin_slices(fill_head, request_.head())) shareable = false;
  // What one range says of a new version is not for those who want another range of it.
  if (scope_.plan.validate_range && head.status == 206) shareable = false;
  if (!keeper_.reserve(fill_head)) {
    fill_head.stored = shareable = false;
    fill_head.reason = http::token_of(http::NotStored::kTierRefused);
    scope_.count_not_stored(http::NotStored::kTierRefused);
    mark_not_shareable(head.status, http::NotStored::kTierRefused);
  }
  // One that has no validator is known by its beginning alone, and its end may be for who asked.
  shareable = shareable || (scope_.plan.is_rest && (may_keep || head.status == 206));
  if (!shareable) scope_.close_to_askers();
  phase_ = Phase::kHeaded;
  no_body_ = no_body;
  scope_.fill->publish_head(std::move(fill_head), shareable, keeper_.is_storing());
  if (scope_.plan.is_rest && phase_ == Phase::kHeaded) keeper_.share_unstored(LagRoom::For::kSlow);
  if (background_) on_readers_changed();
}

FillHead OriginFetch::make_head(const http::ResponseHead& head, http::StoreDecision& decision) const {
  FillHead to;
  to.status = head.status;
  if (head.reason != http::reason_phrase(head.status)) to.phrase = head.reason;
  to.stored = decision.store();
  if (!to.stored) to.reason = http::token_of(decision.reason);
  to.tier = scope_.tier();
  set_times(to.meta, decision.times);
  to.meta.status = static_cast<std::uint16_t>(head.status);
  to.meta.site = scope_.site().id;
  to.meta.fill_seq = scope_.age().fill_seq;
  rules_.append_client_fields(head, {}, to.block);
  // Whoever asked gets these fields; only later askers may not (RFC 9111 sections 5.2.2.4 and 5.2.2.7).
  if (to.stored && !decision.strip.empty())
    rules_.append_client_fields(head, decision.strip, to.stored_block);
  return to;
}

// The key to store the response under. With Vary it is that of the variant, where the fill is found from now
// on too.
std::string OriginFetch::choose_key(const http::ResponseHead& head, bool is_partial, FillHead& fill_head) {
  LoopContext& context = scope_.context;
  FetchPlan& plan = scope_.plan;
  const config::CachePolicyConfig& cache = scope_.site().config.cache;
  const http::VaryPolicy& policy = scope_.use().vary_policy;
  http::FieldList fields = head.fields;
  // Headers that the operator puts into every key work like a Vary that the origin forgot.
  for (const std::string& name : cache.key_headers) fields.add(http::FieldId::kVary, name);
  if (is_for_one_site(head.fields) || plan.variant.find("\norigin") != std::string::npos)
    fields.add(http::FieldId::kVary, http::field_name(http::FieldId::kOrigin));
  http::VaryPolicy with_ours = policy;
  with_ours.names_max += cache.key_headers.size() + 1;
  const http::VaryKind kind = http::parse_vary(fields, with_ours, fill_head.vary);
  std::string key = plan.entry();
  if (kind == http::VaryKind::kNone) return key;
  // What may be stored has a Vary within its limit; ours are added to the limit.
  CHECK(kind == http::VaryKind::kNames);
  // A plain body serves all clients. Of a hot copy the key's owner has the other forms.
  if (scope_.site().compresses && !scope_.is_hot_copy() && !is_encoded(head.fields)) {
    remove_accept_encoding(fill_head.vary);
    if (fill_head.vary.empty()) return key;
  }
  http::append_variant(fill_head.vary, request_.head().fields, policy, key);
  fill_head.variant = key;
  if (!scope_.still_valid()) return key;
  const std::size_t dropped =
      add_variant(context.store(), plan.entry(), fill_head.vary, key,
                  {cache.vary_max_variants, scope_.site().id, context.now_s(), fill_head.meta.fill_seq});
  context.sheet().add_n(stats::kLimits, dropped, stats::Limit::kVaryVariants);
  if (plan.collapse_key.empty() || plan.variant != plan.spelled || is_partial) return key;
  scope_.close_to_askers();
  plan.collapse_key = key + "\n\nsite " + std::to_string(scope_.site().id);
  context.fills().adopt(hash_of_key(plan.collapse_key), plan.collapse_key, plan.hash, scope_.generation,
                        scope_.fill);
  return key;
}

// Whether later requests of this kind may wait for one another. Where each cookie has a variant of its own,
// requests with cookies have nothing to share.
void OriginFetch::note_kind(bool shareable, std::string_view vary, bool is_guessed) {
  using Last = AnswerKinds::Last;
  using Asker = AnswerKinds::Asker;
  AnswerKinds& kinds = scope_.context.fills().kinds();
  const std::uint64_t group = AnswerKinds::group_of(scope_.plan.key);
  const bool for_all = shareable && !http::list_has(vary, "cookie");
  if (http::may_be_personal(request_.head().fields, scope_.site().config.cache.cookies.ignore))
    return kinds.note(AnswerKinds::kind_of(group, Asker::kPerson), for_all ? Last::kShared : Last::kAlone);
  kinds.note(AnswerKinds::kind_of(group, Asker::kStranger), shareable ? Last::kShared : Last::kAlone);
  // The app has said that it is the same for everybody.
  const std::uint64_t with_cookies = AnswerKinds::kind_of(group, Asker::kPerson);
  if (for_all && !is_guessed && kinds.last(with_cookies) == Last::kUnknown)
    kinds.note(with_cookies, Last::kShared);
}

// A key whose response could not be shared lets its next askers go at once (hit-for-miss).
void OriginFetch::mark_not_shareable(int status, http::NotStored reason) {
  const FetchPlan& plan = scope_.plan;
  const std::int64_t lifetime_s = (scope_.site().config.cache.hit_for_miss_ms + 999) / 1000;
  // An error, or an answer to a request with credentials, says nothing of the next one.
  if (lifetime_s == 0 || status >= 500 || request_.head().fields.has(http::FieldId::kAuthorization)) return;
  if (reason == http::NotStored::kCookie)
    return scope_.context.fills().kinds().note(AnswerKinds::kind_of(plan.key, AnswerKinds::Asker::kPerson),
                                               AnswerKinds::Last::kAlone);
  // One client's request must not undo the sharing of all, nor take the place of what is stored. What another
  // edge keeps is shared there.
  if (lies_in_request(reason) || reason == http::NotStored::kOtherEdge) return;
  if (status != 304) note_kind(false);
  if (plan.collapse_key.empty()) return;
  // But where the new version has no lifetime any more, an old one that has expired would make each crowd of
  // requests wait for one of them.
  LoopContext& context = scope_.context;
  const bool replaced = plan.stale && reason == http::NotStored::kNoFreshness &&
                        times_of(plan.stale->meta()).ttl_at(context.now_s()) <= 0;
  if ((plan.stale && !replaced) || scope_.is_overtaken()) return;
  // Nobody has waited for this one, and somebody may have brought what all can use.
  if (scope_.fill->is_doubtful() && context.store().find(hash_of_key(plan.entry()), plan.entry())) return;
  if (replaced) context.store().remove_if(*plan.stale);
  ObjectMeta like;
  like.fill_seq = scope_.age().fill_seq;
  like.site = scope_.site().id;
  mark_hit_for_miss(context.store(), plan.variant.empty() ? plan.key : plan.variant, lifetime_s,
                    context.now_s(), like, *scope_.edge_fields);
  context.sheet().add(stats::kHitForMissMarked);
}

// --- its body

void OriginFetch::on_body(Slice bytes) {
  scope_.context.sheet().add_n(scope_.peer != nullptr ? stats::kPeerBytesIn : stats::kOriginBytesIn,
                               bytes.size);
  keeper_.append(std::move(bytes));
  // Readers have run inside append(), and the last one may have gone.
  if (phase_ == Phase::kEnded || !fetch_) return;
  if (is_left_) on_readers_changed();
  if (phase_ == Phase::kEnded) return;
  if (keeper_.lags() || scope_.fill->should_pause()) {
    paused_ = true;
    fetch_->pause();
  }
}

void OriginFetch::on_readers_changed() {
  if (phase_ >= Phase::kSettled) return;
  // What an unsafe request changes must be known, even when who asked for it does not wait for the answer.
  const bool wanted = no_body_ || ((background_ || scope_.plan.unsafe) && phase_ == Phase::kAsking);
  if (!wanted && scope_.fill->reader_count() == 0) {
    is_left_ = keeper_.is_storing() && is_worth_finishing();
    if (!is_left_) return give_up();
  }
  if (paused_ && !keeper_.lags() && !scope_.fill->should_pause()) {
    paused_ = false;
    fetch_->resume();
  }
}

// For the cache alone, as nobody reads it any more.
bool OriginFetch::is_worth_finishing() const {
  const config::CachePolicyConfig& cache = scope_.site().config.cache;
  const Fill& fill = *scope_.fill;
  if (background_ || has_all_ || fill.has_served()) return true;
  if (fill.readers_so_far() >= cache.finish_requests) return true;
  const std::uint64_t come = fill.produced_bytes();
  const std::optional<std::uint64_t>& length = fill.head().length;
  return (length ? *length - std::min(*length, come) : come) <= cache.finish_missing_bytes;
}

void OriginFetch::give_up() {
  if (keeper_.is_storing())
    keeper_.break_off(http::NotStored::kAbandoned);
  else
    scope_.context.sheet().add(stats::kFills, stats::FillEnd::kAbandoned);
  scope_.close_to_askers();
  scope_.fill->abandon();
  end();
}

void OriginFetch::on_disk_room() {
  if (has_all_) return finish();
  on_readers_changed();
}

// --- how it ends

void OriginFetch::on_done(const http::FieldList& trailers) {
  if (phase_ == Phase::kSettled) return end();
  for (const http::Field& field : trailers) http::append_field(trailer_block_, field.name, field.value);
  has_all_ = true;
  finish();
}

void OriginFetch::finish() {
  if (!keeper_.finish()) return;  // the disk lags: on_disk_room() follows
  scope_.close_to_askers();
  phase_ = Phase::kSettled;
  scope_.fill->finish(std::move(trailer_block_));
  end();
}

void OriginFetch::on_error(const Error& error) {
  if (phase_ == Phase::kEnded) return;
  if (phase_ == Phase::kSettled) return end();
  if (phase_ == Phase::kAsking) tell_phases();
  if (phase_ == Phase::kHeaded && asker_ != nullptr && !keeper_.is_storing()) {
    trailer_block_ = asker_->trailers_for(error);
    if (!trailer_block_.empty()) return on_done({});
  }
  if (scope_.plan.stale) note_failure();
  keeper_.break_off(http::NotStored::kBroken);
  phase_ = Phase::kHeaded;
  scope_.close_to_askers();
  scope_.fill->publish_error(error);
  end();
}

void OriginFetch::end() {
  if (phase_ == Phase::kEnded) return;
  phase_ = Phase::kEnded;
  keeper_.close();
  if (asker_ != nullptr) std::exchange(asker_, nullptr)->on_fetch_gone();
  fetch_.reset();
  scope_.context.fetches().end(*this);
}

}  // namespace meridian::edge

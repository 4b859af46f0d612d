#include "edge/fill/head_intake.h"

#include "edge/forms/form_head.h"
#include "edge/store/stored_object.h"
#include "lib/base/check.h"
#include "lib/http/cookies.h"
#include "lib/http/reuse.h"
#include "lib/http/vary.h"

namespace meridian::edge {
namespace {

// Whether only the scripts of one other site may read the response (the Fetch standard, section 3.3). Many
// servers forget to say that it varies by Origin.
bool allows_single_cors_origin(const http::FieldList& response) {
  const http::Field* const permission = response.find(kAllowOriginHeader);
  return permission != nullptr && permission->value != "*";
}

}  // namespace

bool CacheAdmission::evaluate_response(const http::ResponseHead& head, std::optional<std::uint64_t> length,
                                       bool no_body, FillHead& fill_head) {
  http::StoreDecision decision = rules_.decide_storage(head);
  const bool may_keep = decision.is_storable();
  if (decision.is_storable() && !rules_.should_store_locally(length))
    decision.reason = http::NotStoredReason::kOtherEdge;
  if (decision.is_storable() && !scope_.plan.may_store) decision.reason = http::NotStoredReason::kSite;
  const bool slices = decision.is_storable() && decision.partial && rules_.may_slice(head);
  if (decision.is_storable() && !slices && length && !writer_.fits_in_cache(*length)) {
    decision.reason = http::NotStoredReason::kTooLarge;
    scope_.context.counters().add(stats::kLimits, stats::Limit::kMaxObject);
  }

  if (request_.head().fields.has(http::FieldId::kOrigin) && head.status < 400 &&
      head.fields.find(kAllowOriginHeader) == nullptr)
    scope_.context.fills().cacheability_predictor().record_outcome(
        CacheabilityPredictor::prediction_key(scope_.plan.key,
                                              CacheabilityPredictor::ClientType::kCrossOrigin),
        CacheabilityPredictor::Prediction::kUnshared);

  build_fill_head(head, decision, fill_head);
  fill_head.length = length;
  fill_head.no_body = no_body;
  fill_head.is_cacheable = may_keep;
  // Where nobody else can find the response, no purge has to know its tags.
  if (may_keep || !scope_.plan.collapse_key.empty()) {
    fill_head.edge_fields = rules_.extract_edge_fields(head.fields, {});
    if (!may_keep) fill_head.edge_fields.lines.clear();
    scope_.edge_fields = fill_head.edge_fields;
  }
  if (hints_ != nullptr) {
    const bool is_guessed = (fill_head.meta.flags & http::kStoredAssumedPublic) != 0;
    hints_->learn_from_response(request_.head().fields, head,
                                may_keep && !is_guessed && rules_.may_share(decision.times));
  }
  bool shareable = false;
  if (fill_head.stored) {
    writer_.begin_storing(choose_key(head, decision.partial, fill_head), decision.partial);
    shareable = rules_.may_share(decision.times);
    record_shareability(shareable, fill_head.vary, (fill_head.meta.flags & http::kStoredAssumedPublic) != 0);
  } else if (scope_.plan.may_store) {
    scope_.count_not_stored(decision.reason);
    mark_not_shareable(head.status, decision.reason);
  }
  // Whoever wants another part of a sliced body, or the same one later, finds what the store has by then.
  if (slices && writer_.begin_slices(fill_head, request_.head())) shareable = false;
  // What one range says of a new version is not for those who want another range of it.
  if (scope_.plan.validate_range && head.status == 206) shareable = false;
  if (!writer_.reserve(fill_head)) {
    fill_head.stored = shareable = false;
    fill_head.reason = http::token_of(http::NotStoredReason::kTierRefused);
    scope_.count_not_stored(http::NotStoredReason::kTierRefused);
    mark_not_shareable(head.status, http::NotStoredReason::kTierRefused);
  }
  if (scope_.range_fault != http::NotStoredReason::kNone) return false;
  // One that has no validator is known by its beginning alone, and its end may be for who asked.
  return shareable || (scope_.plan.is_remainder && (may_keep || head.status == 206));
}

void CacheAdmission::build_fill_head(const http::ResponseHead& head, const http::StoreDecision& decision,
                                     FillHead& to) const {
  to.status = head.status;
  if (head.reason != http::reason_phrase(head.status)) to.phrase = head.reason;
  to.stored = decision.is_storable();
  if (!to.stored) to.reason = http::token_of(decision.reason);
  to.tier = scope_.tier();
  set_times(to.meta, decision.times);
  to.meta.status = static_cast<std::uint16_t>(head.status);
  to.meta.site = scope_.site().id;
  to.meta.fill_seq = scope_.purge_age().fill_seq;
  rules_.append_client_fields(head, {}, to.block);
  // Whoever asked gets these fields; only later askers may not (RFC 9111 sections 5.2.2.4 and 5.2.2.7).
  if (to.stored && !decision.strip.empty())
    rules_.append_client_fields(head, decision.strip, to.stored_block);
}

// The key to store the response under. With Vary it is that of the variant, where the fill is found from now
// on too.
std::string CacheAdmission::choose_key(const http::ResponseHead& head, bool is_partial, FillHead& fill_head) {
  LoopContext& context = scope_.context;
  FetchPlan& plan = scope_.plan;
  const config::CachePolicyConfig& cache = scope_.site().config.cache;
  const http::VaryPolicy& policy = scope_.site_state().vary_policy;
  http::FieldList fields = head.fields;
  // Headers that the operator puts into every key work like a Vary that the origin forgot.
  for (const std::string& name : cache.key_headers) fields.add(http::FieldId::kVary, name);
  if (allows_single_cors_origin(head.fields) || plan.variant.find("\norigin") != std::string::npos)
    fields.add(http::FieldId::kVary, http::field_name(http::FieldId::kOrigin));
  http::VaryPolicy with_ours = policy;
  with_ours.names_max += cache.key_headers.size() + 1;
  const http::VaryKind kind = http::parse_vary(fields, with_ours, fill_head.vary);
  std::string key = plan.entry_key();
  if (kind == http::VaryKind::kNone) return key;
  // What may be stored has a Vary within its limit; ours are added to the limit.
  CHECK(kind == http::VaryKind::kNames);
  // A plain body serves all clients. Of a hot copy the key's owner has the other forms.
  if (scope_.site().compresses && !scope_.is_hot_copy() && !is_encoded(head.fields)) {
    remove_accept_encoding(fill_head.vary);
    if (fill_head.vary.empty()) return key;
  }
  http::append_variant_key(fill_head.vary, request_.head().fields, policy, key);
  fill_head.variant = key;
  if (!scope_.is_still_storable()) return key;
  const std::size_t dropped =
      add_variant(context.store(), plan.entry_key(), fill_head.vary, key,
                  {cache.vary_max_variants, scope_.site().id, context.now_s(), fill_head.meta.fill_seq});
  context.counters().add_n(stats::kLimits, dropped, stats::Limit::kVaryVariants);
  if (plan.collapse_key.empty() || plan.variant != plan.spelled || is_partial) return key;
  scope_.close_to_new_requests();
  plan.collapse_key = key + "\n\nsite " + std::to_string(scope_.site().id);
  context.fills().add_alias_key(hash_of_key(plan.collapse_key), plan.collapse_key, plan.hash,
                                scope_.generation, scope_.fill);
  return key;
}

// Whether later requests of this kind may wait for one another. Where each cookie has a variant of its own,
// requests with cookies have nothing to share.
void CacheAdmission::record_shareability(bool shareable, std::string_view vary, bool is_guessed) {
  using Last = CacheabilityPredictor::Prediction;
  using Asker = CacheabilityPredictor::ClientType;
  CacheabilityPredictor& kinds = scope_.context.fills().cacheability_predictor();
  const std::uint64_t group = CacheabilityPredictor::path_group_hash(scope_.plan.key);
  const bool for_all = shareable && !http::list_contains(vary, "cookie");
  if (http::may_be_personal(request_.head().fields, scope_.site().config.cache.cookies.ignore))
    return kinds.record_outcome(CacheabilityPredictor::prediction_key(group, Asker::kCredentialed),
                                for_all ? Last::kShared : Last::kUnshared);
  kinds.record_outcome(CacheabilityPredictor::prediction_key(group, Asker::kAnonymous),
                       shareable ? Last::kShared : Last::kUnshared);
  // The app has said that it is the same for everybody.
  const std::uint64_t with_cookies = CacheabilityPredictor::prediction_key(group, Asker::kCredentialed);
  if (for_all && !is_guessed && kinds.predict(with_cookies) == Last::kUnknown)
    kinds.record_outcome(with_cookies, Last::kShared);
}

// A key whose response could not be shared lets its next askers go at once (hit-for-miss).
void CacheAdmission::mark_not_shareable(int status, http::NotStoredReason reason) {
  const FetchPlan& plan = scope_.plan;
  const std::int64_t lifetime_s = (scope_.site().config.cache.hit_for_miss_ms + 999) / 1000;
  // An error, or an answer to a request with credentials, says nothing of the next one.
  if (lifetime_s == 0 || status >= 500 || request_.head().fields.has(http::FieldId::kAuthorization)) return;
  if (reason == http::NotStoredReason::kCookie)
    return scope_.context.fills().cacheability_predictor().record_outcome(
        CacheabilityPredictor::prediction_key(plan.key, CacheabilityPredictor::ClientType::kCredentialed),
        CacheabilityPredictor::Prediction::kUnshared);
  // One client's request must not undo the sharing of all, nor take the place of what is stored. What another
  // edge keeps is shared there.
  if (is_caused_by_request(reason) || reason == http::NotStoredReason::kOtherEdge) return;
  if (status != 304) record_shareability(false);
  if (plan.collapse_key.empty()) return;
  // But where the new version has no lifetime any more, an old one that has expired would make each crowd of
  // requests wait for one of them.
  LoopContext& context = scope_.context;
  const bool replaced = plan.stale && reason == http::NotStoredReason::kNoFreshness &&
                        stored_times(plan.stale->meta()).ttl_at(context.now_s()) <= 0;
  if ((plan.stale && !replaced) || scope_.was_purged_meanwhile()) return;
  // Nobody has waited for this one, and somebody may have brought what all can use.
  if (scope_.fill->hints().is_likely_private() &&
      context.store().find(hash_of_key(plan.entry_key()), plan.entry_key()))
    return;
  if (replaced) context.store().remove_if_current(*plan.stale);
  ObjectMeta like;
  like.fill_seq = scope_.purge_age().fill_seq;
  like.site = scope_.site().id;
  mark_hit_for_miss(context.store(), plan.variant.empty() ? plan.key : plan.variant, lifetime_s,
                    context.now_s(), like, *scope_.edge_fields);
  context.counters().add(stats::kHitForMissMarked);
}

}  // namespace meridian::edge

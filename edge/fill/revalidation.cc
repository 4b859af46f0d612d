#include "edge/fill/revalidation.h"

#include <algorithm>

#include "edge/store/body_note.h"
#include "edge/store/slice_plan.h"
#include "edge/store/stored_head.h"
#include "edge/store/stored_object.h"
#include "lib/http/conditional.h"
#include "lib/http/merge.h"
#include "lib/http/range_check.h"

namespace meridian::edge {
namespace {

bool holds_mislabelled_part(const Object& object, std::string_view edge_name) {
  http::FieldList fields;
  std::string text;
  http::parse_block(whole_head(object, edge_name, text), fields);
  return http::is_mislabelled_part(object.meta().status, fields);
}

}  // namespace

Judgement Revalidation::note_purges() {
  const Judged judged = scope_.context.store().judge(*scope_.plan.stale);
  if (judged.verdict == Judgement::kStale) scope_.context.purges().note_renewed(judged.seq);
  return judged.verdict;
}

// The fill has noted which purges were applied when it began, before this looks: so the answer confirms
// nothing that one of those has killed.
void Revalidation::check_purges() {
  FetchPlan& plan = scope_.plan;
  if (!plan.stale || note_purges() != Judgement::kDead) return;
  plan.stale.reset();
  plan.validate_range = false;
}

// A response that may have been killed by a purge which is forgotten here is only good while it is the very
// same: a weak validator does not tell that.
void Revalidation::append_validators(std::string& lines) {
  if (!scope_.plan.stale) return;
  const Object& stale = *scope_.plan.stale;
  // An earlier release may have stored a part as the whole, and a 304 would keep it for ever.
  if (holds_mislabelled_part(stale, scope_.context.name())) return;
  http::FieldList stored;
  std::string text;
  http::parse_block(whole_head(stale, scope_.context.name(), text), stored);
  const bool tells_enough = scope_.context.store().judge(stale).verdict != Judgement::kUnsure ||
                            !strong_validator(stored, stale.meta().response_time_s).empty();
  is_conditional_ =
      tells_enough && http::append_validation_fields(http::validators_of(stale.meta().status, stored), lines);
}

// RFC 9111 section 4.3.3: the stored head is updated and answers everybody.
Revalidation::Confirmed Revalidation::confirm(const http::ResponseHead& head) {
  LoopContext& context = scope_.context;
  const Object& stale = *scope_.plan.stale;
  std::string text;
  http::FieldList stored;
  http::parse_block(whole_head(stale, context.name(), text), stored);
  if (!http::selects(head.fields, http::validators_of(stale.meta().status, stored), true, context.now_s()))
    return {{}, false, "the origin answered 304 for another validator than the edge had sent"};
  ResponseRules::Updated now;
  rules_.update(stale, stored, head, now);
  const http::StoreDecision& decision = now.decision;
  ObjectMeta meta = stale.meta();
  meta.fill_seq = scope_.confirmed_seq();
  set_times(meta, decision.times);
  meta.flags |= http::kStoredHasValidator;
  scope_.shorten_hot_copy(meta);
  scope_.edge_fields = now.edge_fields;
  const std::string packed = pack_head(now.lines, now.edge_fields, context.name(), meta);
  const Ref<const Object> fresh = renewed(meta, packed);
  if (!fresh) return {{}, false, "the stored header fields have grown too large with their updates"};
  // Under another Vary it would have to stand under another key (RFC 9111 section 4.1): the next fetch puts
  // it there.
  const bool same_vary = rules_.vary_of(stored) == rules_.vary_of(now.head.fields);
  if (!same_vary) {
    context.store().remove_if(stale);
  } else if (decision.store()) {
    if (scope_.still_valid()) context.store().replace(stale, fresh, [this] { return scope_.still_valid(); });
    if (!scope_.still_valid()) context.store().remove_if(*fresh);
  } else if (!lies_in_request(decision.reason)) {
    // The 304 took back the permission to store.
    scope_.count_not_stored(decision.reason);
    context.store().remove_if(stale);
  }
  return {fresh, same_vary && decision.store() && rules_.may_share(decision.times)};
}

// A response to HEAD says what a GET would (RFC 9111 section 4.3.5).
void Revalidation::update_by_head(const http::ResponseHead& head) {
  if (!scope_.plan.stale || head.status != 200) return;
  Store& store = scope_.context.store();
  const Object& stale = *scope_.plan.stale;
  std::string text;
  http::FieldList stored;
  http::parse_block(whole_head(stale, scope_.context.name(), text), stored);
  switch (http::head_effect(head, http::validators_of(stale.meta().status, stored), plain_size(stale))) {
    case http::HeadEffect::kNone:
      return;
    case http::HeadEffect::kInvalidate:
      store.remove_if(stale);
      return;
    case http::HeadEffect::kUpdate:
      break;
  }
  // RFC 9111 section 4.3.5 allows this update, but without validators a changed body of the same length would
  // get the new header fields and a new lifetime.
  if (!stored.has(http::FieldId::kEtag) && !stored.has(http::FieldId::kLastModified)) return;
  // It confirms no body: what a purge has made stale or doubtful stays so.
  if (!store.judge(stale).alive()) return;
  ResponseRules::Updated now;
  rules_.update(stale, stored, head, now);
  if (!now.decision.store() || rules_.vary_of(stored) != rules_.vary_of(now.head.fields)) return;
  ObjectMeta meta = stale.meta();
  meta.fill_seq = scope_.confirmed_seq();
  set_times(meta, now.decision.times);
  scope_.shorten_hot_copy(meta);
  scope_.edge_fields = now.edge_fields;
  const std::string packed = pack_head(now.lines, now.edge_fields, scope_.context.name(), meta);
  const Ref<const Object> fresh = renewed(meta, packed);
  if (fresh) store.replace(stale, fresh, [this] { return scope_.still_valid(); });
}

// The head is updated by what comes later of the same representation (RFC 9111 section 3.4), for all its
// slices.
Revalidation::SliceUse Revalidation::update_by_slice(const http::ResponseHead& head,
                                                     const http::FieldList& stored) {
  const Object& known = *scope_.plan.stale;
  ResponseRules::Updated now;
  rules_.update(known, stored, head, now);
  scope_.edge_fields = now.edge_fields;
  // The key's owner adds a Vary of its own if the site compresses. Its answer does not update the head.
  if (!scope_.is_hot_copy() && rules_.vary_of(stored) != rules_.vary_of(now.head.fields))
    return SliceUse::kNone;
  if (!now.decision.store())
    return lies_in_request(now.decision.reason) ? SliceUse::kForAsker : SliceUse::kNone;
  if (scope_.is_hot_copy()) return SliceUse::kForAll;
  ObjectMeta meta = known.meta();
  meta.fill_seq = std::min(meta.fill_seq, scope_.age().fill_seq);
  set_times(meta, now.decision.times);
  meta.flags |= http::kStoredHasValidator;
  const std::string packed = pack_head(now.lines, now.edge_fields, scope_.context.name(), meta);
  if (scope_.still_valid()) {
    scope_.context.store().replace(known, known.with(meta, packed), [this] { return scope_.still_valid(); });
  }
  return SliceUse::kForAll;
}

Ref<Object> Revalidation::renewed(const ObjectMeta& meta, std::string_view head) const {
  Ref<Object> fresh = scope_.context.store().freshened(*scope_.plan.stale, meta, head);
  if (fresh && scope_.is_hot_copy()) fresh->mark_hot_copy();
  return fresh;
}

}  // namespace meridian::edge

#include "edge/request/cache/cache_transaction.h"

#include <optional>
#include <utility>

#include "edge/request/cache/part_match.h"
#include "lib/base/check.h"

namespace meridian::edge {
namespace {

// Reports a purge, and not the staleness that results from it, as the reason for a miss.
void record_freshness(const StoredResponse& stored, CacheOutcome& outcome) {
  using http::MissReason;
  const MissReason reason = stored.reuse.reason;
  if (stored.judged.alive()) return outcome.miss(reason);
  if (stored.judged.verdict != Judgement::kStale)
    return outcome.miss(reason == MissReason::kNoCache ? MissReason::kUnconfirmed : reason);
  const bool is_served = stored.reuse.verdict == http::Reuse::Verdict::kStaleWhileRevalidate;
  outcome.miss(reason == MissReason::kStale ? MissReason::kSoftPurged : reason,
               is_served ? http::token_of(MissReason::kSoftPurged) : "");
}

void count_purged(stats::Sheet& sheet, Judgement verdict) {
  sheet.add(stats::kPurgeJudged, static_cast<stats::PurgeVerdict>(verdict));
}

Response::Head head_of_fill(const FillHead& fill, bool is_leader) {
  Response::Head head;
  head.status = fill.status;
  head.phrase = fill.phrase;
  // Followers do not get the fields that are meant for the leader alone (private="x", Set-Cookie).
  head.block = is_leader || fill.stored_block.empty() ? fill.block : fill.stored_block;
  head.response_time_s = fill.meta.response_time_s;
  head.age_s = fill.meta.initial_age_s;
  head.length = fill.length;
  head.no_body = fill.no_body;
  head.is_sequential = true;
  return head;
}

}  // namespace

CacheTransaction::CacheTransaction(LoopContext& context, const RequestFacts& facts, Caller& caller,
                                   LimitCheck& limits, HopService& hops, Response& response,
                                   RequestOutcome& outcome, Refusal& refusal, StepRunner& runner)
    : context_(context),
      facts_(facts),
      caller_(caller),
      hops_(hops),
      response_(response),
      outcome_(outcome.cache),
      refusal_(refusal),
      runner_(runner),
      fill_(context, *this),
      lookup_(context, facts, runner),
      finder_(context, facts, caller, lookup_, stored_),
      forwarding_(
          {context, facts, stored_, lookup_, caller, limits, hops, finder_, fill_, outcome, refusal, runner}),
      slices_(context, facts, hops, finder_, fill_),
      slice_check_(context, facts, caller, limits, hops, lookup_, slices_, fill_, outcome.cache, refusal),
      rest_(facts, caller, lookup_, finder_, fill_),
      delivery_(context, facts, response, fill_, slices_, rest_, outcome, runner),
      encoding_(context, facts, caller, response, delivery_, fill_, outcome, runner) {}

// --- the lookup

Step CacheTransaction::look_up() {
  Lookup found = lookup_.find();
  was_purged_ = was_purged_ || found.purged;
  stored_.object = std::move(found.object);
  if (stored_ && (stored_.object->detached_body() == nullptr || is_body_available())) {
    stored_.judged = found.judged;
    stored_.tier = lookup_.tier_of(*stored_.object);
    if (!found.judged.alive()) count_purged(context_.sheet(), found.judged.verdict);
    context_.record_use(lookup_.variant().empty() ? facts_.hash : stored_.object->key_hash(),
                        *stored_.object);
    return Step::kFreshness;
  }
  if (lookup_.wants_cold_lookup(found)) return Step::kColdLookup;
  outcome_.miss(was_purged_ ? http::MissReason::kPurged : found.reason);
  if (was_purged_) count_purged(context_.sheet(), Judgement::kDead);
  if (found.hit_for_miss) forwarding_.expect_private();
  return found.parts && facts_.wants_range() ? Step::kPartLookup : on_miss();
}

// A body on SSD is a miss if the disk hangs, or if parts are missing that cannot be fetched as slices.
bool CacheTransaction::is_body_available() {
  Store& store = context_.store();
  const bool is_complete = store.has_body(*stored_.object);
  stored_.is_partial = !is_complete && slices_.can_fetch(*stored_.object);
  if (is_complete ? !store.disk_hangs() : stored_.is_partial) return true;
  if (!is_complete) store.remove_if(*stored_.object);
  drop_stored();
  return false;
}

Step CacheTransaction::look_up_cold() {
  return lookup_.start_cold_lookup(Step::kLookup) ? Step::kWait : Step::kLookup;
}

Step CacheTransaction::on_miss() {
  if (!http::wants_only_if_cached(facts_.head().fields, caller_.reuse_policy())) return Step::kFetch;
  return refusal_.refuse(504, {ErrorCode::kNotFound, ErrorSource::kClient, false,
                               "no response is stored, and the request said only-if-cached"});
}

// A stored 206 answers only a single range that lies within it, and only without validation.
Step CacheTransaction::look_up_part() {
  Lookup part = lookup_.find_part();
  if (!part.object || !facts_.may_have(part.object->meta())) return on_miss();
  const std::int64_t now_s = context_.now_s();
  const http::Reuse reuse = http::decide_reuse(times_of(part.object->meta(), part.judged, now_s),
                                               facts_.head().fields, now_s, caller_.reuse_policy());
  const std::optional<PartMatch> match =
      reuse.serve() ? match_part(facts_, *part.object, now_s) : std::nullopt;
  outcome_.miss(match ? http::MissReason::kNone : http::MissReason::kPartial);
  if (!match) return on_miss();
  // The refresh repeats the client's range, because there is no whole response to validate.
  if (reuse.verdict == http::Reuse::Verdict::kStaleWhileRevalidate) finder_.refresh();
  stored_ = {part.object, part.judged, reuse, lookup_.tier_of(*part.object)};
  record_hit();
  const Step next =
      delivery_.send_part(response_.describe(*part.object, part.judged), *match, std::move(stored_.object));
  drop_stored();
  return next;
}

Step CacheTransaction::check_freshness() {
  const std::int64_t now_s = context_.now_s();
  stored_.reuse = http::decide_reuse(times_of(stored_.object->meta(), stored_.judged, now_s),
                                     facts_.head().fields, now_s, caller_.reuse_policy());
  record_freshness(stored_, outcome_);
  if (stored_.reuse.verdict == http::Reuse::Verdict::kStaleWhileRevalidate) finder_.refresh();
  if (stored_.reuse.serve()) return stored_.delivery_step();
  if (stored_.reuse.verdict == http::Reuse::Verdict::kValidate) return Step::kFetch;
  return refusal_.refuse(504, {ErrorCode::kNotFound, ErrorSource::kClient, false,
                               "the stored response is stale, and the request said only-if-cached"});
}

// --- changes of the stored response

Step CacheTransaction::take_revalidated() {
  stored_.object = forwarding_.take_revalidated();
  stored_.judged = context_.store().judge(*stored_.object, facts_.key.text, facts_.hash);
  stored_.is_partial = stored_.is_partial && stored_.object->detached_body() != nullptr;
  return stored_.delivery_step();
}

Step CacheTransaction::restart() {
  forwarding_.leave();
  drop_stored();
  slices_.reset();
  slice_check_.reset();
  outcome_.restarted();
  lookup_.count_restart();
  return Step::kLookup;
}

Step CacheTransaction::discard() {
  drop_stored();
  outcome_.restarted();
  lookup_.forbid_restarts();
  return Step::kFetch;
}

// The transaction must not keep objects alive that a stalled client's source has released.
void CacheTransaction::drop_stored() {
  stored_.object.reset();
  stored_.is_partial = false;
  lookup_.release_objects();
}

// --- the response

void CacheTransaction::record_hit() {
  outcome_.hit(stored_.tier, stored_.reuse.verdict == http::Reuse::Verdict::kFresh, stored_.reuse.ttl_s);
  if (stored_.object->detached_body() != nullptr) {
    if (!stored_.is_partial) context_.store().note_detached_hit(stored_.object);
  } else if (stored_.tier == stats::Tier::kRam) {
    context_.store().note_hit(stored_.object);
  }
}

Step CacheTransaction::deliver() {
  if (!outcome_.has_result()) record_hit();
  const Response::Head head = response_.describe(*stored_.object, stored_.judged);
  const auto kind = stored_.is_partial ? ResumingSource::Kind::kPartial : ResumingSource::Kind::kComplete;
  const Step next = facts_.site->compresses || is_packed(stored_.object->meta())
                        ? encoding_.use_object(head, std::move(stored_.object), kind)
                        : delivery_.send_object(head, std::move(stored_.object), kind);
  drop_stored();
  return next;
}

Step CacheTransaction::stream() {
  if (const std::optional<Step> instead = forwarding_.accept_head()) return *instead;
  drop_stored();
  const Fill& fill = fill_.fill();
  const FillHead& fetched = fill.head();
  if (hops_.describes_fill())
    hops_.describe(fetched.meta, {}, {fetched.own.lines, fetched.own.tag_words(), 0}, fetched.may_keep);
  const Response::Head head = head_of_fill(fetched, fill_.is_leader());
  if (facts_.site->compresses) return encoding_.use_fill(head);
  // The leader learns of the head before the first byte of the body, which will wake it.
  const bool has_no_bytes =
      fill_.is_leader() && fill.view().body == BodyState::kStreaming && fill.body().size() == 0;
  fill_step_ = Step::kBody;
  const Step next = delivery_.send_fill(head);
  return next == Step::kBody && has_no_bytes ? Step::kWait : next;
}

Step CacheTransaction::encode() {
  fill_step_ = Step::kEncode;
  const Step next = encoding_.run();
  // Another edge would mistake the wait for an encoded variant for silence, and ask elsewhere.
  if (next == Step::kWait && !fill_.is_subscribed()) hops_.show_progress();
  return next;
}

Step CacheTransaction::finish() {
  forwarding_.on_finished();
  delivery_.finish();
  return Step::kWait;
}

void CacheTransaction::reset() {
  delivery_.reset();
  encoding_.reset();
  lookup_.reset();
  finder_.reset();
  forwarding_.reset();
  slices_.reset();
  slice_check_.reset();
  stored_.object.reset();
  stored_.is_partial = was_purged_ = false;
  fill_step_ = Step::kWait;
}

}  // namespace meridian::edge

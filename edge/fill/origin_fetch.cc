#include "edge/fill/origin_fetch.h"

#include <algorithm>
#include <utility>

#include "edge/fill/head_intake.h"
#include "edge/sites/site_rules.h"
#include "edge/store/stored_object.h"
#include "lib/http/invalidation.h"
#include "lib/http/reuse.h"

namespace meridian::edge {
namespace {

// Removes what the success of an unsafe request has made out of date (RFC 9111 section 4.4).
void invalidate_for(const FetchScope& scope, const OriginRequest& request, const http::ResponseHead& head) {
  LoopContext& context = scope.context;
  const SiteRules rules(scope.view->table);
  for (const std::string& url : http::invalidated_keys(request.head_by_key(), head, {})) {
    std::string key;
    if (!rules.renames(url, key)) key = url;
    const std::uint64_t hash = hash_of_key(key);
    context.fills().invalidate(hash);
    context.store().note_removal(hash, context.now_s());
    remove_all(context.store(), key);
    context.sheet().add(stats::kInvalidations);
  }
  // Other spellings are known by the time of the removal; see CacheLookup.
  if (!scope.plan.spelled.empty() && http::invalidates(request.head().method, head.status))
    remove_all(context.store(), scope.plan.spelled);
}

Error content_range_error() {
  return {ErrorCode::kInvalid, ErrorSource::kOrigin, false,
          "the origin sent a Content-Range that contradicts the request or the length of the body"};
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
  if (request_.is_pinned()) hints_.reset();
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

// Returns false if the response must not be used.
bool OriginFetch::check_range(const http::ResponseHead& head, std::optional<std::uint64_t> length) {
  using Result = http::RangeCheck::Result;
  const http::Method method = request_.head().method;
  // Upload protocols use Content-Range to report their progress.
  if (method != http::Method::kGet && method != http::Method::kHead) return true;
  const Result result = range_check_.check_head(head, request_.sent_range(), length);
  if (result == Result::kUnrequested) scope_.range_fault = http::NotStored::kPartial;
  if (result == Result::kInconsistent) scope_.range_fault = http::NotStored::kContentRange;
  return result != Result::kInvalid;
}

void OriginFetch::on_head(const http::ResponseHead& received, std::optional<std::uint64_t> length,
                          bool no_body) {
  if (!check_range(received, length)) return on_error(content_range_error());
  const http::ResponseHead& head = range_check_.corrected(received);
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
  if (scope_.plan.unsafe) invalidate_for(scope_, request_, head);
  if (scope_.plan.validate && request_.head().method == http::Method::kHead)
    revalidation_.update_by_head(head);
  const bool shareable = HeadIntake(scope_, request_, rules_, keeper_, hints_.get())
                             .take(head, length, no_body, scope_.fill->draft_head());
  if (!shareable) scope_.close_to_askers();
  phase_ = Phase::kHeaded;
  no_body_ = no_body;
  scope_.fill->publish_head(shareable, keeper_.is_storing());
  if (scope_.plan.is_rest && phase_ == Phase::kHeaded) keeper_.share_unstored(SlowReaderBudget::For::kSlow);
  if (background_) on_readers_changed();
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

// --- its body

void OriginFetch::on_body(Slice bytes) {
  scope_.context.sheet().add_n(scope_.peer != nullptr ? stats::kPeerBytesIn : stats::kOriginBytesIn,
                               bytes.size);
  if (!range_check_.add_body(bytes.size)) return on_error(content_range_error());
  keeper_.append(std::move(bytes));
  // Readers have run inside append(), and the last one may have gone.
  if (phase_ == Phase::kEnded || !fetch_) return;
  if (is_left_) on_readers_changed();
  if (phase_ == Phase::kEnded) return;
  if (keeper_.lags() || scope_.fill->body().should_pause()) {
    paused_ = true;
    fetch_->pause();
  }
}

void OriginFetch::on_readers_changed() {
  if (phase_ >= Phase::kSettled) return;
  // What an unsafe request changes must be known, even when who asked for it does not wait for the answer.
  const bool wanted = no_body_ || ((background_ || scope_.plan.unsafe) && phase_ == Phase::kAsking);
  if (!wanted && scope_.fill->body().reader_count() == 0) {
    is_left_ = keeper_.is_storing() && is_worth_finishing();
    if (!is_left_) return give_up();
  }
  if (paused_ && !keeper_.lags() && !scope_.fill->body().should_pause()) {
    paused_ = false;
    fetch_->resume();
  }
}

// For the cache alone, as nobody reads it any more.
bool OriginFetch::is_worth_finishing() const {
  const config::CachePolicyConfig& cache = scope_.site().config.cache;
  const Fill& fill = *scope_.fill;
  if (background_ || has_all_ || fill.has_served()) return true;
  if (fill.body().readers_so_far() >= cache.finish_requests) return true;
  const std::uint64_t come = fill.body().size();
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
  if (!no_body_ && !range_check_.is_complete()) return on_error(content_range_error());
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

#include "edge/fill/fetch/slice_fetch.h"

#include <algorithm>
#include <string>
#include <utility>

#include "edge/encodings/variant_headers.h"
#include "edge/store/stored_fields.h"
#include "edge/store/stored_head.h"
#include "lib/base/backoff.h"
#include "lib/base/check.h"
#include "lib/http/caching/range_check.h"
#include "lib/http/fields/date.h"

namespace meridian::edge {

SliceFetch::SliceFetch(LoopContext& context, std::shared_ptr<const SiteView> view, std::size_t site_index,
                       FetchPlan&& plan, std::shared_ptr<Fill> fill, const ByteSpan& span, bool may_store)
    : LoopOwnedFetch(fill->start_purge_seq()),
      scope_(context, std::move(view), site_index, std::move(plan), std::move(fill)),
      span_(span),
      may_store_(may_store),
      request_(scope_),
      rules_(scope_, request_),
      revalidation_(scope_, rules_),
      memory_(scope_) {
  context.fill_dispatcher().set_producer(*scope_.fill, *this);
}

SliceFetch::~SliceFetch() { scope_.context.fill_dispatcher().clear_producer(*scope_.fill); }

void SliceFetch::start(ClientRequestView&& request) {
  using enum representation::FetchGoal::Coding;
  const representation::Representation stored =
      StoredFields(*scope_.plan.stale, scope_.context.edge_name()).representation();
  scope_.plan.goal = {representation::FetchPurpose::kSlice,
                      stored.coding.empty() ? kPlain : kByClient,
                      {span_.begin, span_.end - 1},
                      stored.strong_validator};
  request_.set_client_request(std::move(request), /*is_background=*/true);
  revalidation_.check_and_record_purge_status();
  fetch_ = request_.send({}, *this);
}

void SliceFetch::on_head(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool) {
  scope_.peer = request_.peer_response();
  if (scope_.peer == nullptr)
    scope_.context.counters().observe(stats::kOriginFirstByte, request_.elapsed_us());
  Revalidation::SliceSharing sharing = Revalidation::SliceSharing::kAllRequests;
  http::RangeResponseValidator check;
  const bool is_consistent = check.check_head(head, http::RangeUnit::kBytes, length) ==
                             http::RangeResponseValidator::Result::kConsistent;
  const SliceResponseKind answer =
      validate_response(is_consistent ? check.corrected_head(head) : head, length, sharing);
  if (answer == SliceResponseKind::kChanged && may_be_outdated_copy(head)) {
    ++resumes_;
    return schedule_origin_request(0);
  }
  if (answer != SliceResponseKind::kGood)
    return reject_response(answer, head.status == 200 && !head.fields.has(http::FieldId::kContentRange));
  const bool is_for_all = sharing == Revalidation::SliceSharing::kAllRequests;
  if (!length)
    unverified_ = BufferedResponse{is_for_all};
  else if (!is_head_published_)  // a resumed fetch has published its head already
    publish_head(is_for_all);
}

SliceResponseKind SliceFetch::validate_response(const http::ResponseHead& head,
                                                std::optional<std::uint64_t> length,
                                                Revalidation::SliceSharing& sharing) {
  const StoredFields stored(*scope_.plan.stale, scope_.context.edge_name());
  const SliceResponseKind answer = classify_slice_response(head, length, remaining_range(),
                                                           stored.representation(), scope_.context.now_s());
  if (answer != SliceResponseKind::kGood) return answer;
  if (!is_head_published_) sharing = revalidation_.update_headers_from_slice(head, stored.field_list());
  return sharing == Revalidation::SliceSharing::kNone ? SliceResponseKind::kChanged
                                                      : SliceResponseKind::kGood;
}

// Returns true if another edge has answered with a response that is no later than the cached one. Such a
// response does not prove a change, because that edge may still have an earlier version.
bool SliceFetch::may_be_outdated_copy(const http::ResponseHead& head) const {
  // A resumed fetch has bypassed the caches of other edges.
  if (scope_.peer == nullptr || resumes_ > 0) return false;
  const auto date_of = [&](const http::FieldList& fields) {
    return http::parse_http_date(fields.value(http::FieldId::kDate), scope_.context.now_s());
  };
  return date_of(head.fields) <=
         date_of(StoredFields(*scope_.plan.stale, scope_.context.edge_name()).field_list());
}

void SliceFetch::publish_head(bool for_all) {
  const Ref<const Object>& object = scope_.plan.stale;
  FillHead head;
  head.status = 206;
  head.length = span_.size();
  head.meta = object->meta();
  head.meta.fill_seq = scope_.purge_log_position().fill_seq;
  head.edge_fields.tags = scope_.edge_fields->tags;
  head.edge_fields.aliases = scope_.edge_fields->aliases;
  head.edge_fields.more_tags = scope_.edge_fields->more_tags;
  head.is_cacheable = for_all;
  head.tier = scope_.response_source_tier();
  head.stored = may_store_ && for_all && !scope_.is_response_from_key_owner() && scope_.is_still_storable();
  const bool stored = head.stored;
  if (stored) {
    scope_.context.counters().adjust_gauge(stats::kFillsRunning, +1);
    const SliceGrid grid(object->body_size(), scope_.site().config.cache.slice_bytes,
                         TieredStore::get_ssd_object(*object).chunk_bytes);
    tee_.emplace(scope_.context.store(), object, grid, span_, head.meta,
                 [this] { return scope_.is_still_storable(); });
  }
  const bool shareable = for_all && !scope_.plan.collapse_key.empty();
  if (!shareable) scope_.close_to_new_requests();
  is_head_published_ = true;
  scope_.fill->publish_head(std::move(head), shareable, stored);
  if (!ended_) on_readers_changed();
}

void SliceFetch::on_body(SharedBytes bytes) {
  scope_.context.counters().add_n(scope_.peer != nullptr ? stats::kPeerBytesIn : stats::kOriginBytesIn,
                                  bytes.size);
  if (unverified_) {
    unverified_->bytes += bytes.size;
    if (unverified_->bytes > remaining_range().size()) return reject_response(SliceResponseKind::kNotSliced);
    return unverified_->pieces.push_back(std::move(bytes));
  }
  if (bytes.size > remaining_range().size()) {
    return on_error({ErrorCode::kInvalid, ErrorSource::kOrigin, false,
                     "the origin sent more than the range that was asked for"});
  }
  append(std::move(bytes));
  // append() runs the readers' callbacks, so the last reader may have left and ended the fetch.
  if (ended_ || !fetch_) return;
  if (scope_.fill->body().should_pause_producer()) {
    paused_ = true;
    fetch_->pause();
  }
}

void SliceFetch::append(SharedBytes bytes) {
  if (tee_) {
    tee_->append(bytes);
    if (!memory_.try_grow(bytes.size)) stop_storing(http::NotStoredReason::kFillsFull);
  }
  scope_.fill->append(std::move(bytes));
}

void SliceFetch::publish_buffered_body() {
  BufferedResponse answer = *std::exchange(unverified_, std::nullopt);
  if (!is_head_published_) publish_head(answer.is_for_all);
  for (SharedBytes& piece : answer.pieces) {
    if (!ended_) append(std::move(piece));
  }
}

void SliceFetch::on_readers_changed() {
  if (ended_) return;
  // Do not abort a fully received slice: the fetch ends shortly and leaves a reusable connection.
  const bool wanted = tee_ || !is_head_published_ || remaining_range().size() == 0;
  if (!wanted && scope_.fill->body().reader_count() == 0) {
    scope_.context.counters().add(stats::kFills, stats::FillEnd::kAbandoned);
    scope_.close_to_new_requests();
    scope_.fill->abandon();
    return close_and_unregister();
  }
  if (paused_ && !scope_.fill->body().should_pause_producer()) {
    paused_ = false;
    fetch_->resume();
  }
}

void SliceFetch::on_done(const http::FieldList&) {
  if (!ended_ && unverified_ && unverified_->bytes == remaining_range().size()) publish_buffered_body();
  if (ended_) return;
  if (remaining_range().size() > 0) {
    return on_error({ErrorCode::kClosed, ErrorSource::kOrigin, true,
                     "the origin closed the response before its announced end"});
  }
  stats::ThreadCounters& counters = scope_.context.counters();
  const bool kept = tee_ && tee_->stored_slices() > 0;
  if (tee_) counters.adjust_gauge(stats::kFillsRunning, -1);
  tee_.reset();
  counters.add(stats::kSliceFetches, kept ? stats::SliceEnd::kKept : stats::SliceEnd::kNotKept);
  scope_.close_to_new_requests();
  paused_ = false;  // no more data will arrive, so the fetch must not be resumed
  scope_.fill->finish({});
  close_and_unregister();
}

void SliceFetch::on_error(const Error& error) {
  if (ended_ || try_resume(error)) return;
  scope_.context.counters().add(stats::kSliceFetches, stats::SliceEnd::kFailed);
  fail(error);
}

// Schedules a retry for the remaining bytes, with backoff. Readers just keep waiting for the next byte.
bool SliceFetch::try_resume(const Error& error) {
  const upstream::UpstreamGroupOptions& options = scope_.site().origin_options;
  LoopContext& context = scope_.context;
  const bool had_head = std::exchange(unverified_, std::nullopt).has_value() || is_head_published_;
  if (!had_head || !error.retryable || resumes_ >= options.retries) return false;
  if (!upstream::try_consume_retry(*scope_.site().origins, context.loop().now_ms())) return false;
  context.counters().add(stats::kSliceResumes);
  const Backoff backoff(options.retry_backoff_ms, 1024 * options.retry_backoff_ms);
  schedule_origin_request(full_jitter(backoff.delay_ms(resumes_++), context.random()));
  return true;
}

void SliceFetch::schedule_origin_request(std::int64_t delay_ms) {
  scope_.peer = nullptr;
  fetch_.reset();
  paused_ = false;
  if (!resume_timer_) resume_timer_.emplace(scope_.context.loop(), [this] { request_remaining_range(); });
  resume_timer_->arm(delay_ms);
}

// Retries the missing part of the slice directly at the origin, even if the first attempt went to another
// edge.
void SliceFetch::request_remaining_range() {
  scope_.plan.goal.range.first = remaining_range().begin;
  fetch_ = request_.send_to_origin({}, *this);
}

// Fails the fetch without using any of the body, because the response is not the requested range.
void SliceFetch::reject_response(SliceResponseKind answer, bool is_whole_body) {
  stats::ThreadCounters& counters = scope_.context.counters();
  if (answer == SliceResponseKind::kFailed) {
    counters.add(stats::kSliceFetches, stats::SliceEnd::kFailed);
    return fail({ErrorCode::kInvalid, ErrorSource::kOrigin, false,
                 "the origin did not send the range that was asked for"},
                stats::Refetch::kUnusableCopy);
  }
  const bool changed = answer == SliceResponseKind::kChanged;
  counters.add(stats::kSliceFetches, changed ? stats::SliceEnd::kChanged : stats::SliceEnd::kNotSliced);
  scope_.context.store().remove_sliced_object(*scope_.plan.stale);
  fail({ErrorCode::kInvalid, ErrorSource::kOrigin, true,
        changed         ? "the content changed at the origin while its ranges were being fetched"
        : is_whole_body ? kRangeIgnoredError
                        : "the origin does not answer range requests correctly"},
       stats::Refetch::kChanged);
}

void SliceFetch::fail(const Error& error, std::optional<stats::Refetch> remedy) {
  if (tee_) stop_storing(http::NotStoredReason::kBroken);
  is_head_published_ = true;
  scope_.close_to_new_requests();
  scope_.fill->publish_error(error, remedy);
  close_and_unregister();
}

// Stops storing the slice. Its readers still receive it.
void SliceFetch::stop_storing(http::NotStoredReason reason) {
  stats::ThreadCounters& counters = scope_.context.counters();
  tee_.reset();
  counters.adjust_gauge(stats::kFillsRunning, -1);
  scope_.record_not_stored_reason(reason);
  counters.add(stats::kFills, reason == http::NotStoredReason::kBroken ? stats::FillEnd::kBroken
                                                                       : stats::FillEnd::kNotStored);
  memory_.release();
  scope_.close_to_new_requests();
  scope_.fill->body().stop_retaining();
}

// Ends the fetch. Idempotent, because a reader's callback may already have ended it.
void SliceFetch::close_and_unregister() {
  if (std::exchange(ended_, true)) return;
  memory_.release();
  fetch_.reset();
  scope_.context.fetches().remove_finished(*this);
}

}  // namespace meridian::edge

#include "edge/fill/slice_fetch.h"

#include <algorithm>
#include <string>
#include <utility>

#include "edge/store/stored_head.h"
#include "lib/base/check.h"
#include "lib/http/range_check.h"

namespace meridian::edge {

SliceFetch::SliceFetch(LoopContext& context, std::shared_ptr<const SiteView> view, std::size_t site_index,
                       FetchPlan&& plan, std::shared_ptr<Fill> fill, const Span& span, bool keep)
    : RunningFetch(fill->began_seq()),
      scope_(context, std::move(view), site_index, std::move(plan), std::move(fill)),
      span_(span),
      keep_(keep),
      request_(scope_),
      rules_(scope_, request_),
      revalidation_(scope_, rules_),
      memory_(scope_) {
  context.board().produce(*scope_.fill, *this);
}

SliceFetch::~SliceFetch() { scope_.context.board().stop_producing(*scope_.fill); }

void SliceFetch::start(ClientRequest&& request) {
  request_.take_for_refresh(std::move(request));
  // Slices hold the plain body, and another edge would offer a compressed one.
  if (scope_.site().compresses) request_.remove_kept_field(http::FieldId::kAcceptEncoding);
  revalidation_.note_purges();
  std::string range;
  append_range(range);
  fetch_ = request_.send(range, *this);
}

void SliceFetch::append_range(std::string& lines) const {
  http::FieldList stored;
  std::string text;
  http::parse_block(whole_head(*scope_.plan.stale, scope_.context.name(), text), stored);
  append_slice_request(rest(), strong_validator(stored, scope_.context.now_s()), lines);
}

// --- the answer

void SliceFetch::on_head(const http::ResponseHead& head, std::optional<std::uint64_t> length, bool) {
  scope_.peer = request_.peer_answer();
  if (scope_.peer == nullptr)
    scope_.context.sheet().observe(stats::kOriginFirstByte, request_.elapsed_ms() * 1000);
  Revalidation::SliceUse use = Revalidation::SliceUse::kForAll;
  http::RangeCheck check;
  const bool is_consistent =
      check.check_head(head, http::RangeUnit::kBytes, length) == http::RangeCheck::Result::kConsistent;
  const SliceAnswer answer = judge(is_consistent ? check.corrected(head) : head, length, use);
  if (answer != SliceAnswer::kGood) return refuse(answer);
  const bool is_for_all = use == Revalidation::SliceUse::kForAll;
  if (!length)
    unverified_ = Unverified{is_for_all};
  else if (!headed_)  // a resumed fetch has published its head already
    publish_head(is_for_all);
}

SliceAnswer SliceFetch::judge(const http::ResponseHead& head, std::optional<std::uint64_t> length,
                              Revalidation::SliceUse& use) {
  const Object& object = *scope_.plan.stale;
  http::FieldList stored;
  std::string text;
  http::parse_block(whole_head(object, scope_.context.name(), text), stored);
  const SliceAnswer answer = judge_slice(head, rest(), stored, object.body_size(), scope_.context.now_s());
  if (answer != SliceAnswer::kGood) return answer;
  if (length && *length != rest().size()) return SliceAnswer::kNotSliced;
  if (!headed_) use = revalidation_.update_by_slice(head, stored);
  return use == Revalidation::SliceUse::kNone ? SliceAnswer::kChanged : SliceAnswer::kGood;
}

void SliceFetch::publish_head(bool for_all) {
  const Ref<const Object>& object = scope_.plan.stale;
  FillHead head;
  head.status = 206;
  head.length = span_.size();
  head.meta = object->meta();
  head.meta.fill_seq = scope_.age().fill_seq;
  head.own.tags = scope_.edge_fields->tags;
  head.own.more_tags = scope_.edge_fields->more_tags;
  head.may_keep = for_all;
  head.tier = scope_.tier();
  head.stored = keep_ && for_all && !scope_.is_hot_copy() && scope_.still_valid();
  const bool stored = head.stored;
  if (stored) {
    scope_.context.sheet().change(stats::kFillsRunning, +1);
    const SliceGrid grid(object->body_size(), scope_.site().config.cache.slice_bytes,
                         Store::large_of(*object).chunk_bytes);
    tee_.emplace(scope_.context.store(), object, grid, span_, head.meta,
                 [this] { return scope_.still_valid(); });
  }
  const bool shareable = for_all && !scope_.plan.collapse_key.empty();
  if (!shareable) scope_.close_to_askers();
  headed_ = true;
  scope_.fill->publish_head(std::move(head), shareable, stored);
  if (!ended_) on_readers_changed();
}

void SliceFetch::on_body(Slice bytes) {
  scope_.context.sheet().add_n(scope_.peer != nullptr ? stats::kPeerBytesIn : stats::kOriginBytesIn,
                               bytes.size);
  if (unverified_) {
    unverified_->bytes += bytes.size;
    if (unverified_->bytes > rest().size()) return refuse(SliceAnswer::kNotSliced);
    return unverified_->pieces.push_back(std::move(bytes));
  }
  if (bytes.size > rest().size()) {
    return on_error({ErrorCode::kInvalid, ErrorSource::kOrigin, false,
                     "the origin sent more than the range that was asked for"});
  }
  append(std::move(bytes));
  // Readers have run inside append(), and the last one may have gone.
  if (ended_ || !fetch_) return;
  if (scope_.fill->body().should_pause()) {
    paused_ = true;
    fetch_->pause();
  }
}

void SliceFetch::append(Slice bytes) {
  if (tee_) {
    tee_->append(bytes);
    if (!memory_.add(bytes.size)) drop(http::NotStored::kFillsFull);
  }
  scope_.fill->append(std::move(bytes));
}

void SliceFetch::release_unverified() {
  Unverified answer = *std::exchange(unverified_, std::nullopt);
  if (!headed_) publish_head(answer.is_for_all);
  for (Slice& piece : answer.pieces) {
    if (!ended_) append(std::move(piece));
  }
}

void SliceFetch::on_readers_changed() {
  if (ended_) return;
  // A part that is whole ends in a moment, and leaves a connection that can be used again.
  const bool wanted = tee_ || !headed_ || rest().size() == 0;
  if (!wanted && scope_.fill->body().reader_count() == 0) {
    scope_.context.sheet().add(stats::kFills, stats::FillEnd::kAbandoned);
    scope_.close_to_askers();
    scope_.fill->abandon();
    return end();
  }
  if (paused_ && !scope_.fill->body().should_pause()) {
    paused_ = false;
    fetch_->resume();
  }
}

// --- how it ends

void SliceFetch::on_done(const http::FieldList&) {
  if (!ended_ && unverified_ && unverified_->bytes == rest().size()) release_unverified();
  if (ended_) return;
  if (rest().size() > 0) {
    return on_error({ErrorCode::kClosed, ErrorSource::kOrigin, true,
                     "the origin closed the response before its announced end"});
  }
  stats::Sheet& sheet = scope_.context.sheet();
  const bool kept = tee_ && tee_->kept() > 0;
  if (tee_) sheet.change(stats::kFillsRunning, -1);
  tee_.reset();
  sheet.add(stats::kSliceFetches, kept ? stats::SliceEnd::kKept : stats::SliceEnd::kNotKept);
  scope_.close_to_askers();
  paused_ = false;  // nothing more comes
  scope_.fill->finish({});
  end();
}

void SliceFetch::on_error(const Error& error) {
  if (ended_ || resume(error)) return;
  scope_.context.sheet().add(stats::kSliceFetches, stats::SliceEnd::kFailed);
  fail(error);
}

// Readers do not notice: they wait for the next byte.
bool SliceFetch::resume(const Error& error) {
  const upstream::GroupOptions& options = scope_.site().origin_options;
  LoopContext& context = scope_.context;
  const bool had_head = std::exchange(unverified_, std::nullopt).has_value() || headed_;
  if (!had_head || !error.retryable || resumes_ >= options.retries) return false;
  if (!upstream::take_retry(*scope_.site().origins, context.loop().now_ms())) return false;
  context.sheet().add(stats::kSliceResumes);
  scope_.peer = nullptr;
  fetch_.reset();
  paused_ = false;
  if (!resume_timer_) resume_timer_.emplace(context.loop(), [this] { ask_for_rest(); });
  constexpr unsigned kMostDoublings = 10;
  const auto most_ms =
      static_cast<std::uint64_t>(options.retry_backoff_ms << std::min(resumes_++, kMostDoublings));
  resume_timer_->arm(static_cast<std::int64_t>(context.random() % (most_ms + 1)));
  return true;
}

// Of the origin itself, whoever was asked before.
void SliceFetch::ask_for_rest() {
  std::string range;
  append_range(range);
  fetch_ = request_.send_to_origin(range, *this);
}

// Nothing is taken of a body that is not what was asked for.
void SliceFetch::refuse(SliceAnswer answer) {
  stats::Sheet& sheet = scope_.context.sheet();
  if (answer == SliceAnswer::kFailed) {
    sheet.add(stats::kSliceFetches, stats::SliceEnd::kFailed);
    return fail({ErrorCode::kNotFound, ErrorSource::kOrigin, false,
                 "the origin did not send the range that was asked for"});
  }
  const bool changed = answer == SliceAnswer::kChanged;
  sheet.add(stats::kSliceFetches, changed ? stats::SliceEnd::kChanged : stats::SliceEnd::kNotSliced);
  scope_.context.store().drop_sliced(*scope_.plan.stale);
  fail({ErrorCode::kCancelled, ErrorSource::kOrigin, true,
        changed ? "the content changed at the origin while its ranges were being fetched"
                : "the origin does not answer range requests for this content"});
}

void SliceFetch::fail(const Error& error) {
  if (tee_) drop(http::NotStored::kBroken);
  headed_ = true;
  scope_.close_to_askers();
  scope_.fill->publish_error(error);
  end();
}

// The part is not stored; its readers get it none the less.
void SliceFetch::drop(http::NotStored reason) {
  stats::Sheet& sheet = scope_.context.sheet();
  tee_.reset();
  sheet.change(stats::kFillsRunning, -1);
  scope_.count_not_stored(reason);
  sheet.add(stats::kFills,
            reason == http::NotStored::kBroken ? stats::FillEnd::kBroken : stats::FillEnd::kNotStored);
  memory_.release();
  scope_.close_to_askers();
  scope_.fill->body().stop_retaining();
}

// Readers may have ended it already, inside the last call of the fill.
void SliceFetch::end() {
  if (std::exchange(ended_, true)) return;
  memory_.release();
  fetch_.reset();
  scope_.context.fetches().end(*this);
}

}  // namespace meridian::edge

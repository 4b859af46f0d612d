#include "edge/request/esi/esi_fragment.h"

#include <utility>

#include "edge/encodings/variant_headers.h"
#include "edge/request/request_pool.h"
#include "lib/http/caching/freshness.h"
#include "lib/http/fields/credential_names.h"

namespace meridian::edge {
namespace {

// Called when a fragment has started and when it has ended, so all fragments get about eight budgets.
void charge_outermost_page(const RequestState& page, const RequestState& fragment) {
  if (page.esi_fragment != nullptr)
    return charge_outermost_page(page.esi_fragment->including_request(), fragment);
  page.work.spend(fragment.work.spent() / 16, "ESI fragments");
}

}  // namespace

bool is_unshared_personal_response(const RequestState& request_state, const RequestOutcome& outcome) {
  using Result = stats::CacheResult;
  const Result result = outcome.cache.result();
  const bool is_unshared =
      result == Result::kLocal || result == Result::kPass ||
      ((result == Result::kMiss || result == Result::kHitForMiss) && !outcome.cache.cache_status().stored);
  return is_unshared && request_state.site != nullptr &&
         (request_state.is_identified || !request_state.identity_lines.empty() ||
          request_state.may_be_user_specific() ||
          http::has_credential_like_header(request_state.head().fields));
}

void EsiFragment::start(const RequestState& page, const http::RequestHead& head, std::string_view target,
                        std::string_view request_id, EsiBudget& budget) {
  reset();
  page_ = &page;
  budget_ = &budget;
  started_us_ = context_.loop().now_us();
  head_ = head;
  head_.path = target_.assign(target);
  request_ = &pool_.begin_esi_fragment(*this, request_id);
  charge_outermost_page(page, request_->request_state());
}

bool EsiFragment::try_complete() {
  if (!is_done_ || (decoder_ && !decode_body())) return false;
  charge_outermost_page(*page_, request_->request_state());
  const RequestOutcome& outcome = request_->outcome();
  is_from_cache_ = !outcome.cache.is_forwarded();
  may_have_changed_ = may_have_changed_ && (outcome.cache.serving_tier() != stats::Tier::kOrigin ||
                                            outcome.cache.miss_reason() == http::MissReason::kPartial ||
                                            outcome.cache.result() == stats::CacheResult::kRevalidated ||
                                            outcome.refetches.has(stats::Refetch::kRemainder));
  if (is_unshared_personal_response(request_->request_state(), outcome)) policy_.make_private();
  if (!error_.empty() && !outcome.error.empty()) error_ = outcome.error;
  pool_.end_esi_fragment(*std::exchange(request_, nullptr));
  if (error_.empty()) return true;
  if (!is_charged_) budget_->bytes += total_size(body_);
  body_.clear();
  return true;
}

// Moves the content of `coded_` to `body_`. Returns false while the decoder is busy.
bool EsiFragment::decode_body() {
  using Status = BodyReadResult::Status;
  while (error_.empty() && coded_.buffered_bytes() > 0) {
    BodyReadResult piece =
        decoder_->is_supported() ? decoder_->output().read({total_size(body_)}) : BodyReadResult::failed();
    if (piece.status == Status::kPending) return false;
    if (piece.status == Status::kEnd) break;
    if (piece.status == Status::kFailed) error_ = "the response cannot be decompressed";
    if (piece.has_data() && charge(piece.bytes.size)) body_.push_back(std::move(piece.bytes));
  }
  budget_->bytes += coded_.buffered_bytes();
  decoder_.reset();
  coded_.reset();
  return true;
}

void EsiFragment::reset() {
  decoder_.reset();
  coded_.reset();
  if (request_ != nullptr) pool_.end_esi_fragment(*std::exchange(request_, nullptr));
  body_.clear();
  error_.clear();
  policy_.reset();
  is_done_ = is_charged_ = may_have_changed_ = false;
}

void EsiFragment::inspect_unedited_headers(std::string_view block) {
  response_fields_.clear();
  http::parse_header_block(block, response_fields_);
  EsiCachePolicy unedited;
  unedited.add_response(response_fields_, 0, context_.now_s());
  if (unedited.is_private()) policy_.make_private();
}

void EsiFragment::send_head(const http::OutgoingResponseHead& start) {
  if (start.status / 100 != 2 || start.status == 206) return fail("status " + std::to_string(start.status));
  if (start.is_event_stream) return fail("the response is an event stream");
  response_fields_.clear();
  for (const std::string_view block : start.blocks) http::parse_header_block(block, response_fields_);
  if (has_content_encoding(response_fields_) && !is_charged_) {
    BodyListener& listener = *this;
    std::string joined;
    decoder_.emplace(context_.encoders(), listener, coded_,
                     response_fields_.combined_value(http::FieldId::kContentEncoding, joined));
  }
  policy_.add_response(response_fields_, http::parse_age_header(response_fields_).value_or(0),
                       context_.now_s());
}

void EsiFragment::send_body(SharedBytes bytes) {
  if (is_done_) return;
  if (!charge(bytes.size)) return end_response();
  if (decoder_) return coded_.append(std::move(bytes));
  body_.push_back(std::move(bytes));
}

// Sets the error, and returns false, if the page has no capacity for the bytes.
bool EsiFragment::charge(std::size_t bytes) {
  if (is_charged_ || budget_->try_consume_bytes(bytes)) return true;
  context_.counters().add(stats::kLimits, stats::Limit::kEsiPage);
  error_ = "the page is larger than limits.esi_page";
  return false;
}

void EsiFragment::fail(std::string_view error) {
  if (!is_done_) error_ = error;
  end_response();
}

void EsiFragment::end_response() {
  is_done_ = true;
  if (request_ != nullptr) on_done_.schedule();
}

}  // namespace meridian::edge

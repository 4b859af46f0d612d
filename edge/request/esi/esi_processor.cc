#include "edge/request/esi/esi_processor.h"

#include <charconv>
#include <utility>

#include "edge/request/refetch.h"
#include "edge/request/request_pool.h"
#include "edge/request/response/coding_policy.h"
#include "edge/store/body_encoding_info.h"
#include "edge/store/stored_object.h"
#include "lib/coding/cross_site.h"

namespace meridian::edge {
namespace {

// A body of unknown length counts as a stream if it shows neither markup nor its end within this time. A
// cacheable page gets longer, because it loses its lifetime in the browser when it streams.
constexpr std::int64_t kEsiStreamWaitMs = 200;
constexpr std::int64_t kCacheableEsiStreamWaitMs = 1000;

// Returns the length of the whole body from Content-Range, or nullopt if it is not stated.
std::optional<std::uint64_t> complete_length_of_range(const http::FieldList& response) {
  std::string_view value = response.value(http::FieldId::kContentRange);
  value.remove_prefix(value.rfind('/') + 1);
  std::uint64_t length = 0;
  if (std::from_chars(value.data(), value.data() + value.size(), length).ec != std::errc())
    return std::nullopt;
  return length;
}

}  // namespace

EsiProcessor::EsiProcessor(LoopContext& context, RequestPool& pool, RequestState& request_state,
                           RequesterInfo& caller, CacheTransaction& cache, RequestOutcome& outcome,
                           Rejection& refusal, StepRunner& runner)
    : context_(context),
      pool_(pool),
      request_state_(request_state),
      caller_(caller),
      cache_(cache),
      outcome_(outcome),
      rejection_(refusal),
      runner_(runner),
      body_(context, &pool.esi().stalled_pieces),
      stream_timer_(context.loop(),
                    [this] {
                      is_stream_wait_over_ = true;
                      runner_.resume(Step::kEsi);
                    }),
      assembler_(context, pool, request_state, caller, *this) {}

Step EsiProcessor::run() {
  if (phase_ == Phase::kScanning) return scan();
  if (phase_ == Phase::kProbing) return probe();
  return phase_ == Phase::kAssembling ? assemble() : inspect_head();
}

EsiBudget& EsiProcessor::budget() {
  return request_state_.esi_fragment != nullptr ? request_state_.esi_fragment->budget() : own_budget_;
}

Step EsiProcessor::inspect_head() {
  const Ref<const Object>& object = cache_.held_object();
  const config::LimitsConfig& limits = request_state_.edge_config().limits;
  own_budget_ = {limits.esi_fragments, limits.esi_page_bytes};
  head_ = cache_.held_head();
  fill_ = cache_.held_fill();
  fields_.clear();
  http::parse_header_block(head_.block, fields_);
  likelihood_ = classify_for_esi(fields_);
  const bool is_success = head_.status / 100 == 2;
  if (!is_success && request_state_.esi_fragment != nullptr) return send_unchanged();
  // A 502 would hide that the origin has performed an action, or its redirect or error status.
  assembler_.set_omits_failures(!is_success || !http::is_safe_method(request_state_.head().method));

  const bool may_refetch = !object && may_fetch_whole_body(request_state_, outcome_);
  const bool is_part =
      head_.status == 206 && (!head_.length || head_.length != complete_length_of_range(fields_));
  if (is_part || (head_.status == 416 && request_state_.is_range_request())) {
    const bool hides_type =
        head_.status == 416 || fields_.value(http::FieldId::kContentType).starts_with("multipart/byteranges");
    const std::optional<std::uint64_t> length = complete_length_of_range(fields_);
    const bool may_be_template =
        hides_type ? length.value_or(0) <= limits.esi_page_bytes : is_worth_scanning(length);
    return may_be_template && may_refetch && request_state_.is_range_request() ? refetch_whole_body()
                                                                               : send_unchanged();
  }
  if (head_.status == 204 || head_.status == 304 ||
      !is_worth_scanning(object ? original_body_size(*object) : head_.length))
    return send_unchanged();
  if (!object && head_.no_body && request_state_.head().method == http::Method::kHead) {
    if (may_refetch && fill_->head().is_cacheable) return refetch_whole_body();
    // A GET would run the app twice for every HEAD, only to learn the length (RFC 9110 section 9.3.2).
    if (may_refetch) {
      head_.length.reset();
      // The unknown fragments may forbid any caching.
      request_state_.is_private = true;
      if (!has_list_member(fields_, http::FieldId::kCacheControl, "no-store")) {
        fields_.add(http::FieldId::kCacheControl, "no-store");
        head_.block = lines_.assign(head_.block).append("Cache-Control: no-store\r\n");
      }
    }
    return send_unchanged();
  }
  if (head_.no_body) return send_unchanged();
  std::shared_ptr<const EsiTemplate> parsed = object ? pool_.esi().templates.find(*object) : nullptr;
  if (!parsed) return start_scan();
  if (!parsed->document.has_markup) return send_unchanged();
  return parsed->body.size == 0 ? start_streaming() : start_assembly(std::move(parsed));
}

bool EsiProcessor::is_worth_scanning(std::optional<std::uint64_t> length) const {
  if (likelihood_ == EsiLikelihood::kNone || length == 0U) return false;
  return likelihood_ == EsiLikelihood::kPage ||
         length.value_or(0) <= request_state_.edge_config().limits.esi_page_bytes;
}

// Neither a range nor the response to HEAD shows whether the body has markup.
Step EsiProcessor::refetch_whole_body() {
  fill_.reset();
  return refetch(outcome_, stats::Refetch::kWholeBody);
}

bool EsiProcessor::is_marked() const {
  return fields_.value(http::FieldId::kSurrogateControl).find("ESI/1.0") != std::string_view::npos;
}

void EsiProcessor::open_body() {
  if (!fill_) cache_.response_delivery().close_scanned_body();
  body_.open_recording(cache_.open_held_body(), request_state_.edge_config().cache.fill_bytes);
}

void EsiProcessor::restart_decoder() {
  const Ref<const Object>& object = cache_.held_object();
  std::string joined;
  const std::string_view codings =
      object && is_stored_compressed(object->meta())
          ? coding::coding_name(body_encoding_info(*object).value_or(BodyEncodingInfo()).coding)
          : fields_.combined_value(http::FieldId::kContentEncoding, joined);
  BodyListener& listener = *this;
  decoder_.emplace(context_.encoders(), listener, body_, codings);
}

Step EsiProcessor::start_scan() {
  open_body();
  restart_decoder();
  if (!decoder_->is_supported())
    return is_marked() ? fail("the ESI page has an unknown content coding") : send_scanned_body();
  if (head_.length.value_or(0) > budget().bytes) return handle_oversized_page();
  reader_.emplace(body_, decoder_->output(), budget());
  phase_ = Phase::kScanning;
  // A response with an ETag is complete at the origin.
  if (fill_ && !head_.length && request_state_.esi_fragment == nullptr && !is_marked() &&
      !fields_.has(http::FieldId::kEtag))
    stream_timer_.arm(fill_->head().is_cacheable ? kCacheableEsiStreamWaitMs : kEsiStreamWaitMs);
  return scan();
}

Step EsiProcessor::scan() {
  using Progress = EsiBodyReader::Progress;
  const Progress progress = reader_->read_until_blocked();
  if (progress == Progress::kWaiting &&
      (!std::exchange(is_stream_wait_over_, false) || fill_->current_status().body == BodyState::kComplete))
    return Step::kWait;
  // Each request that waits for one fetch may copy the page, and all do so in one callback.
  if (context_.memory_pressure().deficit_bytes > 0) return fail_as_overloaded();
  std::shared_ptr<const EsiTemplate> parsed = parse_scanned_body(progress == Progress::kComplete);
  const bool has_markup = parsed->document.has_markup;
  if (progress == Progress::kFailed) return handle_unreadable_body(has_markup);
  const bool may_follow =
      progress != Progress::kComplete &&
      (likelihood_ == EsiLikelihood::kPage || request_state_.esi_fragment != nullptr || !fill_);
  if (!has_markup && !may_follow) return send_scanned_body();
  if (progress == Progress::kTooLarge) return handle_oversized_page();
  if (progress == Progress::kWaiting) return has_markup ? Step::kWait : start_streaming();
  end_scan();
  return start_assembly(std::move(parsed));
}

// Returns the stored form of the scanned response, if there is one yet.
Ref<const Object> EsiProcessor::scanned_object() const {
  if (!fill_) return cache_.held_object();
  return fill_->current_status().body == BodyState::kComplete ? fill_->stored_object() : Ref<const Object>();
}

// Requests that have scanned the same stored body share one template.
std::shared_ptr<const EsiTemplate> EsiProcessor::parse_scanned_body(bool is_complete) {
  // A piece of a fill would keep its whole read buffer in the template cache.
  const Ref<const Object> object =
      is_complete && !(fill_ && reader_->is_zero_copy()) ? scanned_object() : Ref<const Object>();
  EsiTemplateCache& templates = pool_.esi().templates;
  if (auto known = object ? templates.find(*object) : nullptr; known && known->body.size > 0) return known;
  auto parsed = std::make_shared<EsiTemplate>();
  parsed->body = reader_->joined_body();
  parsed->document = http::parse_esi(parsed->body.view());
  if (!parsed->document.has_markup) parsed->body = {};
  if (object) {
    const bool shares_memory = reader_->is_zero_copy() && object->detached_body() == nullptr;
    templates.insert(object, parsed, shares_memory ? 0 : parsed->body.size);
  }
  return parsed;
}

// Only a stored body can be read twice, and so keep its validators and ranges if it has no markup.
Step EsiProcessor::handle_oversized_page() {
  if (fill_ || request_state_.esi_fragment != nullptr) return start_streaming();
  end_scan();
  restart_decoder();
  probe_.emplace(decoder_->output(), budget().bytes);
  phase_ = Phase::kProbing;
  return probe();
}

Step EsiProcessor::probe() {
  using Status = BodyReadResult::Status;
  std::shared_ptr<const EsiTemplate> segment;
  Status status = probe_->read_segment(segment);
  while (status == Status::kData && !segment->document.has_markup) status = probe_->read_segment(segment);
  if (status == Status::kPending) return Step::kWait;
  if (status == Status::kFailed) return handle_unreadable_body(false);
  const auto result = std::make_shared<EsiTemplate>();
  result->document.has_markup = status == Status::kData;
  pool_.esi().templates.insert(cache_.held_object(), result, 0);
  return result->document.has_markup ? start_streaming() : send_scanned_body();
}

Step EsiProcessor::handle_unreadable_body(bool has_markup) {
  const bool is_corrupt = decoder_->is_corrupt();
  if (is_corrupt && !request_state_.bypasses_cache())
    context_.discard_corrupt_response(request_state_.hash, request_state_.key.storage_key());
  // A body that is joined from several fetches, here or at another edge, breaks off if its bytes change.
  // Another edge may share the next fetch too, so the last attempt goes to the origin.
  const auto prepare_retry = [&] {
    const bool is_from_edge = fill_->head().tier != stats::Tier::kOrigin;
    if (outcome_.refetches.is_exhausted()) return is_from_edge && cache_.try_bypass_peer_edges();
    return is_from_edge || outcome_.refetches.has(stats::Refetch::kRemainder);
  };
  if (!fill_ || (!is_corrupt && fill_->head().is_cacheable && prepare_retry())) {
    reset();
    outcome_.cache.record_miss(http::MissReason::kUriMiss);
    return refetch(outcome_, stats::Refetch::kUnusableCopy);
  }
  // The client's decoder may be more tolerant.
  if (is_corrupt && !has_markup && !is_marked()) return send_scanned_body();
  return fail("the response's body is incomplete or corrupt");
}

void EsiProcessor::end_scan() {
  reader_.reset();
  probe_.reset();
  decoder_.reset();
  body_.stop_recording();
  stream_timer_.cancel();
  is_stream_wait_over_ = false;
}

Step EsiProcessor::send_scanned_body() {
  end_scan();
  if (fill_) {
    cache_.response_delivery().replay_fill_from(&body_);
  } else {
    body_.reset();
    cache_.response_delivery().close_scanned_body();
  }
  return send_unchanged();
}

Step EsiProcessor::start_streaming() {
  if (request_state_.esi_fragment != nullptr) return fail_as_too_large();
  if (!fill_) open_body();
  end_scan();
  restart_decoder();
  stream_ = std::make_unique<EsiStreamingSource>(context_, request_state_.edge_config(), decoder_->output(),
                                                 assembler_, pool_.esi().stalled_pieces);
  // The head cannot wait for the fragments, any of which may be personal.
  policy_.reset();
  policy_.add_response(fields_, head_.age_s, context_.now_s());
  policy_.make_private();
  policy_.forbid_storing();
  const Step next = send_page();
  if (next != Step::kBody) cache_.release_held_response();
  return next;
}

Step EsiProcessor::send_unchanged() {
  // The transaction may discard the response and return with another one.
  phase_ = Phase::kIdle;
  if (fields_.has(http::FieldId::kSurrogateControl)) {
    lines_.clear();
    for (const http::Field& field : fields_) {
      if (field.id != http::FieldId::kSurrogateControl) http::append_field(lines_, field.name, field.value);
    }
    head_.block = lines_;
  }
  const Step next = cache_.send_held_response(head_, fill_.get());
  fill_.reset();
  return next;
}

Step EsiProcessor::start_assembly(std::shared_ptr<const EsiTemplate> parsed) {
  if (!budget().try_consume_bytes(parsed->body.size)) return fail_as_too_large();
  phase_ = Phase::kAssembling;
  policy_.reset();
  policy_.add_response(fields_, head_.age_s, context_.now_s());
  if (is_unshared_personal_response(request_state_, outcome_)) policy_.make_private();
  assembler_.start(std::move(parsed), budget());
  return assemble();
}

Step EsiProcessor::assemble() {
  const EsiAssembler::Progress progress = assembler_.poll();
  if (progress == EsiAssembler::Progress::kWaiting) return Step::kWait;
  if (progress == EsiAssembler::Progress::kFailed) return fail(assembler_.error());
  body_.open_empty(request_state_.edge_config().cache.fill_bytes);
  assembler_.move_page_to(body_);
  assembler_.add_restrictions_to(policy_);
  assembler_.reset();
  return send_page();
}

Step EsiProcessor::send_page() {
  // A range that covers the whole template is not a range of the page.
  if (head_.status == 206) {
    head_.status = 200;
    fields_.remove(http::FieldId::kContentRange);
  }
  lines_.clear();
  append_esi_page_headers(fields_, policy_, context_.http_date(), lines_);
  if (!stream_) cache_.release_held_response();
  fill_.reset();
  phase_ = Phase::kSent;
  request_state_.may_redirect_to_region = false;
  // This flag takes effect after `response_headers`, which therefore cannot make the page public.
  request_state_.is_private = request_state_.is_private || policy_.is_private();
  ResponseSender::Head page;
  page.terms = representation::kSendAsItIs;
  page.status = head_.status;
  page.block = lines_;
  if (!stream_) page.length = body_.buffered_bytes();
  BodySource& body = stream_ ? static_cast<BodySource&>(*stream_) : body_;
  ResponseDelivery& delivery = cache_.response_delivery();
  if (request_state_.esi_fragment != nullptr) request_state_.esi_fragment->mark_body_as_charged();
  if (request_state_.esi_fragment != nullptr || !request_state_.site->is_compression_enabled ||
      page.length.value_or(UINT64_MAX) < coding::kMinCompressibleBytes)
    return delivery.send_assembled(page, body, nullptr);

  page_headers_.parse(lines_);
  VariantHeaders::HeaderChanges changes;
  changes.varies = is_worth_compressing(request_state_, page_headers_.fields(), page.length);
  if (changes.varies) changes.coding = choose_coding();
  std::shared_ptr<StreamingCompressor> compressor;
  if (changes.coding != coding::Coding::kPlain && request_state_.head().method != http::Method::kHead) {
    EncoderPool& encoders = context_.encoders();
    if (auto encoder = encoders.acquire(changes.coding, request_state_.edge_config().compression.streams,
                                        request_state_.site->held(&SiteUsage::encoders))) {
      compressor = std::make_shared<StreamingCompressor>(encoders, changes.coding, std::move(encoder));
      context_.counters().add(stats::kCompressed, static_cast<stats::Coding>(changes.coding),
                              stats::FormKind::kStreamed);
    } else {
      context_.counters().add(stats::kLimits, stats::Limit::kCompressionStreams);
      outcome_.compression_limit = stats::Limit::kCompressionStreams;
      changes.coding = coding::Coding::kPlain;
    }
  }
  page.block = page_headers_.serialize(changes);
  if (changes.coding != coding::Coding::kPlain) page.length.reset();
  return delivery.send_assembled(page, body, std::move(compressor));
}

// For BREACH every assembled page counts as personal, because a cached fragment may be keyed by a cookie.
coding::Coding EsiProcessor::choose_coding() {
  const http::FieldList& request = request_state_.head().fields;
  const coding::Coding preferred = coding::AcceptedCodings(request).preferred_by_speed();
  if (preferred == coding::Coding::kPlain ||
      !coding::is_cross_site_subrequest(request, caller_.authority()) ||
      is_size_harmless(request_state_, page_headers_.fields()))
    return preferred;
  context_.counters().add(stats::kUncompressed, stats::Uncompressed::kCrossSite);
  outcome_.compression_skipped = stats::Uncompressed::kCrossSite;
  return coding::Coding::kPlain;
}

Step EsiProcessor::fail(std::string cause) {
  reset();
  cache_.release_held_response();
  rejection_.set_reason("esi");
  return rejection_.reject(502, {ErrorCode::kIo, ErrorSource::kOrigin, false, std::move(cause)});
}

Step EsiProcessor::fail_as_overloaded() {
  reset();
  cache_.release_held_response();
  context_.counters().add(stats::kShed, stats::Shed::kAny, stats::OverloadCause::kMemory);
  rejection_.set_reason(limits::reason_token(limits::ShedReason::kMemory));
  return rejection_.reject(503,
                           {ErrorCode::kUnavailable, ErrorSource::kEdge, true, "the edge is out of memory"});
}

Step EsiProcessor::fail_as_too_large() {
  context_.counters().add(stats::kLimits, stats::Limit::kEsiPage);
  return fail("the page is larger than limits.esi_page");
}

void EsiProcessor::reset() {
  assembler_.reset();
  stream_.reset();
  end_scan();
  cache_.response_delivery().replay_fill_from(nullptr);
  body_.reset();
  fill_.reset();
  phase_ = Phase::kIdle;
}

}  // namespace meridian::edge

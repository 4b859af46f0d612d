#include "edge/request/esi/esi_processor.h"

#include <charconv>
#include <utility>

#include "edge/encodings/origin_coding.h"
#include "edge/request/request_pool.h"
#include "edge/request/response/coding_policy.h"
#include "edge/store/body_encoding_info.h"
#include "edge/store/stored_object.h"
#include "lib/coding/cross_site.h"

namespace meridian::edge {
namespace {

// EsiLikelihood::kText of unknown length counts as a stream if it shows neither markup nor its end within
// this time.
constexpr std::int64_t kEsiStreamWaitMs = 200;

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
      body_(context),
      stream_timer_(context.loop(),
                    [this] {
                      is_stream_wait_over_ = true;
                      runner_.resume(Step::kEsi);
                    }),
      assembler_(context, pool, request_state, caller, runner) {}

Step EsiProcessor::run() {
  if (phase_ == Phase::kScanning) return scan();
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

  const bool may_refetch =
      !object && !has_refetched_ && !request_state_.is_signed && !request_state_.exchange->has_request_body();
  if (head_.status == 206 || (head_.status == 416 && request_state_.is_range_request())) {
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
  if (!object && request_state_.head().method == http::Method::kHead)
    return may_refetch ? refetch_whole_body() : send_unchanged();
  if (head_.no_body) return send_unchanged();
  std::shared_ptr<const EsiTemplate> parsed = object ? pool_.esi_templates().find(*object) : nullptr;
  if (!parsed) return start_scan();
  return parsed->document.has_markup ? start_assembly(std::move(parsed)) : send_unchanged();
}

bool EsiProcessor::is_worth_scanning(std::optional<std::uint64_t> length) const {
  if (likelihood_ == EsiLikelihood::kNone || length == 0U) return false;
  return likelihood_ == EsiLikelihood::kPage ||
         length.value_or(0) <= request_state_.edge_config().limits.esi_page_bytes;
}

// Neither a range nor the response to HEAD shows whether the body has markup.
Step EsiProcessor::refetch_whole_body() {
  has_refetched_ = true;
  cache_.forwarder().on_closed();
  fill_.reset();
  http::RequestHead& request = request_state_.mutable_head();
  removed_range_ = request.fields.value(http::FieldId::kRange);
  request.fields.remove(http::FieldId::kRange);
  request.method = http::Method::kGet;
  request.method_name = "GET";
  return Step::kDiscard;
}

void EsiProcessor::restore_client_request() {
  if (!has_refetched_) return;
  http::RequestHead& request = request_state_.mutable_head();
  request.method = request_state_.exchange->request().method;
  request.method_name = request_state_.exchange->request().method_name;
  if (!removed_range_.empty()) request.fields.add(http::FieldId::kRange, std::exchange(removed_range_, {}));
}

Step EsiProcessor::start_scan() {
  const Ref<const Object>& object = cache_.held_object();
  const config::EdgeConfig& config = request_state_.edge_config();
  coding::Coding coding = decodable_coding(fields_);
  if (coding == coding::Coding::kPlain && has_content_encoding(fields_)) {
    return likelihood_ == EsiLikelihood::kPage ? fail(502, "the ESI page has an unknown content coding")
                                               : send_unchanged();
  }
  if (object && is_stored_compressed(object->meta()))
    coding = body_encoding_info(*object).value_or(BodyEncodingInfo()).coding;
  EncoderPool::Decoder decoder;
  if (coding != coding::Coding::kPlain) {
    decoder = context_.encoders().create_decoder(coding, config.compression.streams);
    if (!decoder) {
      context_.counters().add(stats::kLimits, stats::Limit::kCompressionStreams);
      return fail(503, "no decoder is free to scan the response for ESI");
    }
  }
  body_.open_recording(cache_.open_held_body(), config.cache.fill_bytes);
  BodyListener& listener = *this;
  reader_.emplace(context_.encoders(), listener, body_, std::move(decoder), budget());
  phase_ = Phase::kScanning;
  if (!head_.length && likelihood_ == EsiLikelihood::kText) stream_timer_.arm(kEsiStreamWaitMs);
  return scan();
}

Step EsiProcessor::scan() {
  using Progress = EsiBodyReader::Progress;
  const Progress progress = reader_->read_until_blocked();
  if (progress == Progress::kFailed) return fail(502, "the response's body is incomplete or corrupt");
  if (progress == Progress::kWaiting && !std::exchange(is_stream_wait_over_, false)) return Step::kWait;
  const auto parsed = std::make_shared<EsiTemplate>();
  parsed->body = reader_->joined_body();
  parsed->document = http::parse_esi(parsed->body.view());
  const bool has_markup = parsed->document.has_markup;
  if (has_markup && progress == Progress::kWaiting) return Step::kWait;
  // In a fragment the rest of the page has reduced the budget, so markup might still follow.
  if (progress == Progress::kTooLarge && (has_markup || request_state_.esi_fragment != nullptr))
    return fail_as_too_large();
  if (!has_markup) parsed->body = {};
  if (const Ref<const Object>& object = cache_.held_object()) {
    const bool shares_memory = reader_->is_zero_copy() && object->detached_body() == nullptr;
    pool_.esi_templates().insert(object, parsed, shares_memory ? 0 : parsed->body.size);
  }
  end_scan();
  if (has_markup) return start_assembly(parsed);
  if (fill_) {
    cache_.response_delivery().replay_fill_from(&body_);
  } else {
    body_.reset();
    cache_.response_delivery().close_scanned_body();
  }
  return send_unchanged();
}

void EsiProcessor::end_scan() {
  reader_.reset();
  body_.stop_recording();
  stream_timer_.cancel();
  is_stream_wait_over_ = false;
}

Step EsiProcessor::send_unchanged() {
  // The transaction may discard the response and return with another one.
  phase_ = Phase::kIdle;
  restore_client_request();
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
  if (progress == EsiAssembler::Progress::kFailed) return fail(502, assembler_.error());
  body_.open_empty(request_state_.edge_config().cache.fill_bytes);
  assembler_.move_page_to(body_, policy_);
  assembler_.reset();
  lines_.clear();
  append_esi_page_headers(fields_, policy_, context_.http_date(), lines_);
  cache_.release_held_response();
  fill_.reset();
  return send_page();
}

Step EsiProcessor::send_page() {
  using enum http::FieldId;
  phase_ = Phase::kSent;
  restore_client_request();
  for (const http::FieldId id : {kIfNoneMatch, kIfModifiedSince, kRange}) {
    if (request_state_.head().fields.has(id)) request_state_.mutable_head().fields.remove(id);
  }
  request_state_.may_redirect_to_region = false;
  // This flag takes effect after `response_headers`, which therefore cannot make the page public.
  request_state_.is_private = request_state_.is_private || policy_.is_private();
  ResponseSender::Head page;
  page.status = head_.status;
  page.block = lines_;
  page.length = body_.buffered_bytes();
  ResponseDelivery& delivery = cache_.response_delivery();
  if (request_state_.esi_fragment != nullptr) request_state_.esi_fragment->mark_body_as_charged();
  if (request_state_.esi_fragment != nullptr || !request_state_.site->is_compression_enabled ||
      *page.length < coding::kMinCompressibleBytes)
    return delivery.send_assembled(page, body_, nullptr);

  page_headers_.parse(lines_);
  VariantHeaders::HeaderChanges changes;
  changes.varies = is_worth_compressing(request_state_, page_headers_.fields(), page.length);
  if (changes.varies) changes.coding = choose_coding();
  std::shared_ptr<StreamingCompressor> compressor;
  if (changes.coding != coding::Coding::kPlain && request_state_.head().method != http::Method::kHead) {
    EncoderPool& encoders = context_.encoders();
    if (auto encoder = encoders.acquire(changes.coding, request_state_.edge_config().compression.streams)) {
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
  return delivery.send_assembled(page, body_, std::move(compressor));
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

Step EsiProcessor::fail(int status, std::string cause) {
  restore_client_request();
  reset();
  cache_.release_held_response();
  rejection_.set_reason("esi");
  const bool is_ours = status == 503;
  return rejection_.reject(status,
                           {is_ours ? ErrorCode::kUnavailable : ErrorCode::kIo,
                            is_ours ? ErrorSource::kEdge : ErrorSource::kOrigin, is_ours, std::move(cause)});
}

Step EsiProcessor::fail_as_too_large() {
  context_.counters().add(stats::kLimits, stats::Limit::kEsiPage);
  return fail(502, "the page is larger than limits.esi_page");
}

void EsiProcessor::reset() {
  end_scan();
  assembler_.reset();
  cache_.response_delivery().replay_fill_from(nullptr);
  body_.reset();
  fill_.reset();
  phase_ = Phase::kIdle;
  has_refetched_ = false;
  removed_range_ = {};
}

}  // namespace meridian::edge

#include "edge/request/response/encoding_selector.h"

#include <algorithm>
#include <utility>

#include "edge/forms/form_maker.h"
#include "edge/store/stored_object.h"
#include "lib/base/check.h"
#include "lib/coding/cross_site.h"
#include "lib/coding/form_tag.h"
#include "lib/http/pattern.h"

namespace meridian::edge {
namespace {

using coding::Coding;

// A response that lives shorter, and cannot be revalidated, is not worth the best level.
constexpr std::uint32_t kWorthBestS = 60;

// Returns nullopt if the request has no If-Range, or one with a date.
std::optional<coding::FormTag> tag_of_range(const http::FieldList& request) {
  return coding::parse_form_tag(request.value(http::FieldId::kIfRange));
}

bool names_compressed_form(std::string_view etag) {
  return coding::parse_form_tag(etag).value_or(coding::FormTag()).coding != Coding::kPlain;
}

// Some clients resume a download by If-Match. The origin gets its own tag, and has plain ranges only.
bool resumes_form_at_origin(const RequestFacts& facts) {
  const http::FieldList& fields = facts.head().fields;
  if (!facts.wants_range() || !fields.has(http::FieldId::kIfMatch)) return false;
  bool is_form = false;
  std::string joined;
  http::for_each_member(fields.combined(http::FieldId::kIfMatch, joined), [&](std::string_view tag) {
    is_form = names_compressed_form(tag);
    return !is_form;
  });
  return is_form;
}

bool needs_plain_form(const RequestFacts& facts) {
  const http::FieldList& fields = facts.head().fields;
  if (http::list_has(fields.value(http::FieldId::kCacheControl), "no-transform")) return true;
  if (!facts.wants_range()) return false;
  const std::optional<coding::FormTag> tag = tag_of_range(fields);
  return tag ? tag->coding == Coding::kPlain : !fields.has(http::FieldId::kIfRange);
}

std::string_view allowed_origin(const RequestFacts& facts, const http::FieldList& response) {
  for (const config::HeaderValue& edit : facts.site->config.response_headers) {
    if (http::equals_ignoring_case(edit.name, kPermissionField)) return edit.value;
  }
  const http::Field* const field = response.find(kPermissionField);
  return field == nullptr ? std::string_view() : field->value;
}

// The cache keeps a response for each visitor, although the origin's Vary does not say so.
bool is_keyed_by_person(const config::CachePolicyConfig& cache) {
  return std::any_of(cache.key_headers.begin(), cache.key_headers.end(), [](const std::string& name) {
    const http::FieldId id = http::field_id(name);
    return id == http::FieldId::kCookie || id == http::FieldId::kAuthorization;
  });
}

// The readers of a fill that is being stored share one form, if its length is known and there is room for it.
// Returns nullptr if all encoders are in use.
std::shared_ptr<StreamedForm> streamed_form(LoopContext& context, const config::EdgeConfig& config,
                                            const Fill& fill, Coding coding) {
  SharedForms& shared = context.shared_forms();
  if (const auto found = shared.find({&fill, coding}); found != shared.end())
    return found->second->shared_from_this();
  EncoderPool::Encoder encoder = context.encoders().take(coding, config.compression.streams);
  if (!encoder) return nullptr;
  auto form = std::make_shared<StreamedForm>(context.encoders(), coding, std::move(encoder));
  if (fill.head().stored && fill.head().length) {
    auto budget = std::make_unique<SlowReaderBudget>(context.fill_bytes(),
                                                     config.cache.fill_bytes / SlowReaderBudget::kShare);
    budget->hold(*fill.head().length);
    if (!budget->is_exhausted()) form->share(shared, fill, std::move(budget));
  }
  return form;
}

}  // namespace

void prepare_for_compression(RequestFacts& facts) {
  if (resumes_form_at_origin(facts)) facts.remove_field(http::field_name(http::FieldId::kRange));
  if (facts.head().fields.has(http::FieldId::kAcceptEncoding) && needs_plain_form(facts))
    facts.remove_field(http::field_name(http::FieldId::kAcceptEncoding));
  if (!facts.site->config.deltas.empty() && !coding::may_get_delta(facts.head().fields, "*"))
    facts.remove_field(coding::kAvailableDictionary);
}

EncodingSelector::EncodingSelector(LoopContext& context, const RequestFacts& facts, Caller& caller,
                                   Response& response, Delivery& delivery, FillSubscription& fill,
                                   RequestOutcome& outcome, StepRunner& runner)
    : context_(context),
      facts_(facts),
      caller_(caller),
      response_(response),
      delivery_(delivery),
      subscription_(fill),
      outcome_(outcome),
      runner_(runner),
      timer_(context.loop(), [this] { runner_.resume(after_event(stop_waiting())); }) {}

Step EncodingSelector::use_object(const Response::Head& head, Ref<const Object> object,
                                  ResumingSource::Kind kind) {
  source_ = head;
  source_.length = plain_size(*object);
  object_ = std::move(object);
  kind_ = kind;
  phase_ = Phase::kStart;
  return Step::kEncode;
}

Step EncodingSelector::use_fill(const Response::Head& head) {
  source_ = head;
  fill_ = subscription_.fill().shared_from_this();
  kind_ = ResumingSource::Kind::kComplete;
  phase_ = Phase::kStart;
  return Step::kEncode;
}

Step EncodingSelector::run() {
  return after_event(phase_ == Phase::kStart ? begin() : phase_ == Phase::kBody ? await_body() : Step::kWait);
}

// Once the head is sent, only the body's source may keep memory alive, so that a stall can release it.
Step EncodingSelector::after_event(Step next) {
  if (next != Step::kWait) clear();
  return next;
}

// --- the choice

Step EncodingSelector::begin() {
  phase_ = Phase::kSelected;
  changes_ = {};
  name_ = {};
  accepted_ = {};
  head_.read(source_.block);
  // Other regions, and new owners of the key, get the plain form: they store it and make their own forms.
  const bool takes_part =
      facts_.site->compresses && (caller_.edge() == nullptr || caller_.edge()->role == wire::HopRole::kPeer);
  if (!takes_part) return object_ ? begin_stored() : send_plain();
  inspect_head();

  if (is_known_to_client()) return response_.send_not_modified(head_.write(changes_), source_.age_s);
  name_.coding = choose_coding();
  if (object_) return begin_stored();
  if (name_.coding == Coding::kPlain) return send_plain();
  if (!fill_->head().stored) return stream();
  if (source_.length.value_or(0) > limits().max_body_bytes) {
    skip(stats::Limit::kCompressionMaxBody);
    return send_plain();
  }
  phase_ = Phase::kBody;
  timer_.arm(!source_.length && subscription_.is_leader() ? limits().flush_wait_ms : limits().wait_ms);
  return await_body();
}

void EncodingSelector::inspect_head() {
  const http::FieldList& request = facts_.head().fields;
  const http::FieldList& fields = head_.fields();
  const int status = source_.status;
  accepted_ = coding::Accepted(request);
  const bool is_large = status == 206 || source_.length.value_or(UINT64_MAX) >= coding::kLeastBytes;
  // A 304 has no type. Without a Vary of its own it leaves the client's as it is.
  changes_.varies = status == 304 ? fields.has(http::FieldId::kVary)
                                  : status != 204 && status != 205 && is_large && head_.is_compressible();
  // A date does not identify the coding of the bytes that the client already has.
  source_.ignores_range = request.has(http::FieldId::kIfRange) && !tag_of_range(request) &&
                          accepted_.has_compression() &&
                          source_.length.value_or(0) <= limits().max_body_bytes &&
                          (changes_.varies || fields.has(http::FieldId::kContentEncoding));
  const std::string& pattern = facts_.site->config.deltas;
  if (pattern.empty() || !changes_.varies || status != 200 || !facts_.has_key() || facts_.bypasses_cache() ||
      (!object_ && !fill_->head().may_keep) || head_.varies_by_person())
    return;
  const std::string_view path = facts_.key.path();
  if (!http::matches_pattern(pattern, path.substr(0, path.find('?')))) return;
  changes_.deltas = pattern;
  changes_.target = facts_.key.target();
}

// The client gets its own tag back, whichever form that names: its copy is as good as any other.
bool EncodingSelector::is_known_to_client() {
  const http::FieldList& request = facts_.head().fields;
  if (!request.has(http::FieldId::kIfNoneMatch) || (source_.status != 200 && source_.status != 304) ||
      (facts_.head().method != http::Method::kGet && facts_.head().method != http::Method::kHead))
    return false;
  const std::string_view etag = head_.fields().value(http::FieldId::kEtag);
  const std::string_view tag = coding::find_known_form(request.combined(http::FieldId::kIfNoneMatch, text_),
                                                       etag, accepted_, accepted_.for_stored());
  if (tag.empty()) return false;
  // Between plain forms the response's own tag stays, weak or strong.
  if (names_compressed_form(tag) || names_compressed_form(etag)) {
    changes_.known_tag = tag;
    changes_.varies = true;
  }
  return true;
}

Coding EncodingSelector::choose_coding() {
  if (!changes_.varies || source_.status == 206 || source_.status == 304 || !accepted_.has_compression())
    return Coding::kPlain;
  const http::FieldList& request = facts_.head().fields;
  const bool is_personal = (!object_ && !fill_->head().may_keep) || head_.varies_by_person() ||
                           head_.fields().has(http::FieldId::kSetCookie) ||
                           is_keyed_by_person(facts_.cache());
  // The edge that asks would give its compressed copy to every page. It compresses this one itself.
  if (is_personal && caller_.edge() != nullptr) return Coding::kPlain;
  if (is_personal && coding::is_cross_site_subrequest(request, caller_.authority())) {
    skip(stats::Uncompressed::kCrossSite);
    return Coding::kPlain;
  }
  if (facts_.wants_range()) {
    const std::optional<coding::FormTag> tag = tag_of_range(request);
    if (tag && tag->coding != Coding::kDelta && accepted_.has(tag->coding)) return tag->coding;
  }
  const bool takes_delta = !changes_.deltas.empty() && !is_personal && accepted_.has(Coding::kDelta) &&
                           request.find(coding::kAvailableDictionary) != nullptr &&
                           coding::may_get_delta(request, allowed_origin(facts_, head_.fields()));
  return takes_delta ? Coding::kDelta : accepted_.for_stored();
}

// --- from a fill

// All requests that share a fill share its forms too, once it is whole.
Step EncodingSelector::await_body() {
  const BodyState body = fill_->view().body;
  if (body == BodyState::kStreaming && fill_->body().is_retaining() &&
      fill_->body().size() <= limits().max_body_bytes)
    return Step::kWait;
  end_wait();
  Ref<const Object> object = body == BodyState::kComplete ? fill_->stored_object() : Ref<const Object>();
  if (!object || !fill_->head().trailer_block.empty()) return stream();
  subscription_.leave();
  source_.length = object->body_size();
  source_.is_sequential = false;
  object_ = std::move(object);
  if (*source_.length < coding::kLeastBytes) name_ = {};
  return begin_stored();
}

Step EncodingSelector::stream() {
  const Coding coding = accepted_.for_stream();
  std::shared_ptr<StreamedForm> form;
  if (facts_.head().method != http::Method::kHead) {
    if (source_.no_body) return send_plain();
    form = streamed_form(context_, facts_.edge_config(), *fill_, coding);
    if (!form) {
      skip(stats::Limit::kCompressionStreams);
      return send_plain();
    }
  }
  changes_.coding = coding;
  source_.block = head_.write(changes_);
  source_.length.reset();
  const Step next = delivery_.send_encoded_fill(source_, std::move(form));
  if (next == Step::kBody)
    context_.sheet().add(stats::kCompressed, static_cast<stats::Coding>(coding), stats::FormKind::kStreamed);
  return next;
}

// --- from an object

Step EncodingSelector::begin_stored() {
  const Object& object = *object_;
  if (!is_packed(object.meta())) {
    if (name_.coding == Coding::kPlain || context_.form_maker() == nullptr) return send_plain();
    if (object.body_size() > limits().max_body_bytes) {
      skip(stats::Limit::kCompressionMaxBody);
      return send_plain();
    }
    if (object.detached_body() != nullptr || body_note(object)) {
      const bool is_detached = object.detached_body() != nullptr;
      skip(is_detached ? stats::Uncompressed::kOnDisk : stats::Uncompressed::kNoGain);
      return send_plain();
    }
  }
  if (name_.coding != Coding::kDelta) return find_or_order();
  const std::optional<coding::OfferedDictionary> offered = coding::offered_dictionary(facts_.head().fields);
  if (!offered) return without_delta();
  name_.dictionary = offered->digest;
  dictionary_ = std::make_unique<DictionaryLookup>(context_, facts_);
  const auto on_found = [this] {
    if (phase_ != Phase::kDictionary) return;
    end_wait();
    runner_.resume(after_event(find_or_order()));
  };
  if (dictionary_->search(offered->target, on_found)) return find_or_order();
  phase_ = Phase::kDictionary;
  timer_.arm(limits().wait_ms);
  return Step::kWait;
}

Step EncodingSelector::find_or_order() {
  FormOrder order{object_, name_};
  if (name_.coding == Coding::kDelta) {
    order.old_copy = dictionary_->found();
    const std::optional<BodyNote> note = order.old_copy ? body_note(*order.old_copy) : std::nullopt;
    if (!order.old_copy || (note && note->digest != name_.dictionary)) return without_delta();
  }
  if (Ref<const Object> form = find(name_)) return send_form(std::move(form));
  if (context_.form_maker() == nullptr) return take_made({});
  order_ = std::make_shared<bool>(true);
  const auto on_made = [this, here = std::weak_ptr<bool>(order_)](Ref<const Object> form) {
    if (!here.expired()) runner_.resume(after_event(take_made(std::move(form))));
  };
  if (!context_.form_maker()->order(std::move(order), facts_.edge_config(), context_.loop(), on_made)) {
    skip(stats::Limit::kCompressionQueue);
    end_wait();
    return send_any();
  }
  phase_ = Phase::kForm;
  if (name_.coding != Coding::kPlain) timer_.arm(limits().wait_ms);
  return Step::kWait;
}

Ref<const Object> EncodingSelector::find(const FormName& name) {
  const std::optional<BodyNote> note = body_note(*object_);
  if (!note) return {};
  if (note->coding == name.coding) return object_;
  form_key(*object_, note->digest, name, text_);
  return context_.store().find(hash_of_key(text_), text_);
}

Step EncodingSelector::take_made(Ref<const Object> form) {
  end_wait();
  if (form) return send_form(std::move(form));
  if (name_.coding == Coding::kDelta) return without_delta();
  if (name_.coding != Coding::kPlain) return send_any();
  // The stored body cannot be decompressed: it counts as a miss.
  context_.store().remove_if(*object_);
  outcome_.cache.miss(http::MissReason::kUriMiss);
  return Step::kDiscard;
}

Step EncodingSelector::without_delta() {
  skip(stats::Uncompressed::kNoDictionary);
  name_ = {accepted_.for_stored()};
  return find_or_order();
}

// The preferred coding is not available now.
Step EncodingSelector::send_any() {
  if (!is_packed(object_->meta())) return send_plain();
  for (const Coding coding : {Coding::kBrotli, Coding::kZstd, Coding::kGzip}) {
    name_ = {coding};
    if (Ref<const Object> form = accepted_.has(coding) ? find(name_) : Ref<const Object>())
      return send_form(std::move(form));
  }
  name_ = {};
  return find_or_order();
}

// The coding is taken from the variant's own metadata, not from the request.
Step EncodingSelector::send_form(Ref<const Object> form) {
  const std::optional<BodyNote> note = body_note(*form);
  CHECK(note.has_value());
  changes_.coding = note->coding;
  changes_.mark = note->mark;
  source_.block = head_.write(changes_);
  source_.length = form->body_size();
  const bool is_coded = note->coding != Coding::kPlain;
  // Content-Encoding would describe a multipart body as a whole.
  if (is_coded && facts_.head().fields.value(http::FieldId::kRange).find(',') != std::string_view::npos)
    source_.ignores_range = true;
  const std::uint64_t coded_bytes = form->body_size();
  const Step next = delivery_.send_object(source_, std::move(form), ResumingSource::Kind::kEdgeMade);
  if (is_coded && next == Step::kBody) count_hit(*note);
  if (is_coded && next == Step::kBody && outcome_.status != 206) {
    context_.sheet().add_n(stats::kCompressionSaved,
                           note->plain_bytes - std::min<std::uint64_t>(note->plain_bytes, coded_bytes));
  }
  return next;
}

Step EncodingSelector::send_plain() {
  CHECK(!object_ || !is_packed(object_->meta()));
  if (changes_.varies) source_.block = head_.write(changes_);
  return object_ ? delivery_.send_object(source_, std::move(object_), kind_) : delivery_.send_fill(source_);
}

void EncodingSelector::count_hit(const BodyNote& note) {
  context_.sheet().add(stats::kCompressed, static_cast<stats::Coding>(note.coding), stats::FormKind::kStored);
  const ObjectMeta& meta = object_->meta();
  const bool lasts = meta.lifetime_s >= kWorthBestS || (meta.flags & http::kStoredHasValidator) != 0;
  if (note.effort == coding::Effort::kBest || limits().hot_after == 0 || !lasts || !is_packed(meta) ||
      !context_.hot_forms().count_hit(note.mark, limits().hot_after))
    return;
  FormOrder order{object_, name_, coding::Effort::kBest};
  if (name_.coding == Coding::kDelta) order.old_copy = dictionary_->found();
  // An order that finds no room is given again after as many hits.
  if (FormMaker* const maker = context_.form_maker())
    static_cast<void>(maker->order(std::move(order), facts_.edge_config(), context_.loop(), {}));
}

void EncodingSelector::skip(stats::Uncompressed reason) {
  context_.sheet().add(stats::kUncompressed, reason);
  outcome_.compression_skipped = reason;
}

void EncodingSelector::skip(stats::Limit limit) {
  context_.sheet().add(stats::kLimits, limit);
  outcome_.compression_limit = limit;
}

// --- waiting

Step EncodingSelector::stop_waiting() {
  const Phase phase = phase_;
  end_wait();
  if (phase != Phase::kBody) {
    skip(stats::Limit::kCompressionWait);
    return phase == Phase::kDictionary ? without_delta() : send_any();
  }
  // An origin that streams a page is normal, and does not count as a reached limit.
  if (source_.length || !subscription_.is_leader())
    context_.sheet().add(stats::kLimits, stats::Limit::kCompressionWait);
  return stream();
}

void EncodingSelector::end_wait() {
  phase_ = Phase::kSelected;
  timer_.cancel();
  order_.reset();
}

void EncodingSelector::clear() {
  end_wait();
  phase_ = Phase::kIdle;
  object_.reset();
  fill_.reset();
  dictionary_.reset();
}

}  // namespace meridian::edge

#include "edge/request/response/response.h"

#include <algorithm>
#include <array>
#include <utility>

#include "config/values.h"
#include "edge/request/forward/grpc_call.h"
#include "edge/request/response/error_page.h"
#include "edge/request/response/header_edits.h"
#include "edge/request/response/redirect.h"
#include "edge/store/stored_head.h"
#include "edge/store/stored_object.h"
#include "lib/base/check.h"
#include "lib/coding/dictionary_fields.h"
#include "lib/http/cache_status.h"
#include "lib/http/conditional.h"
#include "lib/http/field_writer.h"
#include "lib/http/forwarding.h"
#include "lib/http/range.h"

namespace meridian::edge {
namespace {

// Request fields that can make the response a 304, 206 or 416.
constexpr http::FieldSet kSelective = {http::FieldId::kIfNoneMatch, http::FieldId::kIfModifiedSince,
                                       http::FieldId::kRange};

// Returns true for a stored field that does not apply to this kind of range response.
bool is_replaced(http::FieldId id, http::RangeAnswer::Kind kind) {
  if (id == http::FieldId::kContentRange) return true;
  if (id == http::FieldId::kContentType) return kind != http::RangeAnswer::Kind::kSingle;
  return id == http::FieldId::kContentEncoding && kind == http::RangeAnswer::Kind::kUnsatisfiable;
}

// Caches behind the edge must tell forms apart, whatever Vary the site sets.
void keep_vary_of_forms(std::string_view block, const config::HeaderValues::Value& edits, std::string& to) {
  const auto edit = std::find_if(edits.begin(), edits.end(), [](const config::HeaderValue& each) {
    return http::equals_ignoring_case(each.name, "Vary");
  });
  if (edit == edits.end()) return;
  http::FieldList fields;
  http::parse_block(block, fields);
  for (const std::string_view name : {std::string_view("Accept-Encoding"), coding::kAvailableDictionary}) {
    if (http::list_has(fields.value(http::FieldId::kVary), name) && !http::list_has(edit->value, name))
      http::append_field(to, "Vary", name);
  }
}

// The value is written in its place in the line, so that it is copied only once.
void append_status_field(const http::CacheStatus& status, std::string_view cache_name, std::string& to) {
  constexpr std::string_view kName = "Cache-Status: ";
  constexpr std::string_view kEnd = "\r\n";
  std::array<char, kName.size() + http::kCacheStatusBytes + kEnd.size()> line;
  char* end = http::copy_text(line.data(), kName);
  end += http::write_cache_status(status, cache_name, {end, http::kCacheStatusBytes}).size();
  end = http::copy_text(end, kEnd);
  to.append(line.data(), static_cast<std::size_t>(end - line.data()));
}

}  // namespace

Response::Head Response::describe(const Object& object, const Judged& judged) {
  const ObjectMeta& meta = object.meta();
  Head head;
  head.status = meta.status;
  head.block = whole_head(object, context_.name(), head_text_);
  head.response_time_s = meta.response_time_s;
  head.age_s = times_of(meta).age_at(context_.now_s());
  head.length = object.body_size();
  head.no_body = meta.status == 204 || meta.status == 304;
  if (hops_.describes_fill()) hops_.describe(meta, judged, edge_fields(object), true);
  return head;
}

Step Response::begin(const Head& head, BodyPlan& plan) {
  if (facts_.may_redirect_to_region && head.status == 200 &&
      head.length.value_or(0) >= facts_.site->config.region_redirect.min_body_bytes)
    return send_to_region();
  if (facts_.head().fields.present().intersects(kSelective)) {
    if (const std::optional<Step> next = begin_selected(head, plan)) return *next;
  }
  const bool has_length = head.status != 204 && head.status != 304;
  send(head.status, head.block, has_length ? head.length : std::nullopt, head.age_s, head.phrase);
  return facts_.head().method == http::Method::kHead || head.no_body ? Step::kFinish : Step::kBody;
}

// Sends a 304, 206 or 416. Returns nullopt if the whole body must be sent.
std::optional<Step> Response::begin_selected(const Head& head, BodyPlan& plan) {
  if (head.status != 200) return std::nullopt;
  const std::int64_t now_s = context_.now_s();
  http::FieldList fields;
  http::parse_block(head.block, fields);
  const http::Validators validators = http::validators_of(head.status, fields);
  const http::Precondition verdict =
      http::evaluate(facts_.head(), validators, http::Evaluate::kCache, now_s, head.response_time_s);
  if (verdict == http::Precondition::kNotModified) return send_not_modified(fields, head.age_s);
  if (!head.length || head.ignores_range || !facts_.wants_range()) return std::nullopt;
  if (!http::if_range_holds(facts_.head().fields, validators, now_s)) return std::nullopt;
  return begin_range(head, fields, plan);
}

Step Response::send_not_modified(std::string_view block, std::int64_t age_s) {
  http::FieldList fields;
  http::parse_block(block, fields);
  return send_not_modified(fields, age_s);
}

Step Response::send_not_modified(const http::FieldList& fields, std::int64_t age_s) {
  std::string block;
  const bool has_etag = fields.has(http::FieldId::kEtag);
  for (const http::Field& field : fields) {
    if (http::kept_in_304(field.id, has_etag)) http::append_field(block, field.name, field.value);
  }
  send(304, block, std::nullopt, age_s);
  return Step::kFinish;
}

std::optional<Step> Response::begin_range(const Head& head, const http::FieldList& fields, BodyPlan& plan) {
  using Kind = http::RangeAnswer::Kind;
  const std::uint64_t length = *head.length;
  http::RangeAnswer answer = http::answer_range(facts_.head().fields.combined(http::FieldId::kRange, lines_),
                                                length, facts_.range_limits());
  if (answer.kind == Kind::kWhole || (answer.kind == Kind::kMultiple && head.is_sequential))
    return std::nullopt;
  std::array<char, 70> buffer;
  std::string block;
  for (const http::Field& field : fields) {
    if (!is_replaced(field.id, answer.kind)) http::append_field(block, field.name, field.value);
  }
  if (answer.kind == Kind::kUnsatisfiable) {
    http::append_field(block, "Content-Range", http::format_unsatisfied_range(length, buffer));
    send(416, block, 0, head.age_s);
    return Step::kFinish;
  }
  if (answer.kind == Kind::kSingle) {
    http::append_field(block, "Content-Range", http::format_content_range(answer.single, length, buffer));
    plan.select_range(answer.single.first, answer.single.last + 1);
    send(206, block, answer.single.size(), head.age_s);
    return Step::kBody;
  }
  const std::string boundary = "meridian-" + std::to_string(context_.random());
  const http::MultipartRanges parts(std::move(answer.ranges), length,
                                    fields.value(http::FieldId::kContentType), boundary);
  std::vector<BodyPlan::Part> selected;
  for (std::size_t i = 0; i < parts.count(); ++i) {
    selected.push_back({parts.part_head(i), parts.range(i).first, parts.range(i).last + 1});
  }
  plan.select_parts(std::move(selected), parts.closing());
  http::append_field(block, "Content-Type", parts.media_type());
  send(206, block, parts.total_bytes(), head.age_s);
  return Step::kBody;
}

Step Response::begin_part(const PartMatch& part, std::int64_t age_s, BodyPlan& plan) {
  if (part.is_known) return send_not_modified(part.fields, age_s);
  std::array<char, 70> buffer;
  std::string block;
  for (const http::Field& field : part.fields) {
    if (field.id != http::FieldId::kContentRange) http::append_field(block, field.name, field.value);
  }
  http::append_field(block, "Content-Range", http::format_content_range(part.wanted, part.length, buffer));
  plan.select_range(part.wanted.first - part.held.first, part.wanted.last + 1 - part.held.first);
  send(206, block, part.wanted.size(), age_s);
  return Step::kBody;
}

void Response::send(int status, std::string_view block, std::optional<std::uint64_t> length,
                    std::int64_t age_s, std::string_view phrase) {
  begin_own(status);
  std::array<char, 32> age;
  if (age_s > 0 || outcome_.cache.result() == stats::CacheResult::kHit)
    lines_.append(http::write_age(age_s, age));
  append_cache_status();
  if (!hops_.lines().empty()) lines_.append(hops_.lines());
  const config::ForwardingConfig& forwarding = facts_.site->config.forwarding;
  if (forwarding.request_id_response && !forwarding.request_id_header.empty())
    http::append_field(lines_, forwarding.request_id_header, caller_.ensure_request_id());
  if (edits_headers()) {
    const config::HeaderValues::Value& edits = header_edits();
    edited_.clear();
    append_unedited(block, edits, status, edited_);
    append_unedited(lines_, edits, status, edited_);
    append_edits(edits, status, edited_);
    if (facts_.site->compresses) keep_vary_of_forms(block, edits, edited_);
    block = edited_;
    lines_.clear();
  }
  if (facts_.is_private) {
    write_private(block, private_);
    block = private_;
  }
  // The edge's lines come last, because Cache-Status lists the caches in order (RFC 9211 section 2).
  const std::string_view blocks[] = {block, lines_};
  http::ResponseStart start;
  start.status = status;
  start.reason = phrase;
  start.blocks = blocks;
  start.has_length = length.has_value();
  start.length = length.value_or(0);
  start.is_event_stream = !length && block.find(": text/event-stream") != std::string_view::npos;
  facts_.exchange->send_head(start);
}

// Other edges get responses as they are stored.
bool Response::edits_headers() const {
  return facts_.site != nullptr && facts_.site->edits_responses && caller_.edge() == nullptr;
}

// Browsers must not get Strict-Transport-Security over plain HTTP (RFC 6797 section 7.2).
const config::HeaderValues::Value& Response::header_edits() const {
  const Site& site = *facts_.site;
  return site.config.https.hsts_s != 0 && caller_.scheme() == "https" ? site.https_headers
                                                                      : site.config.response_headers;
}

void Response::append_cache_status() {
  const config::CacheStatusMode mode = facts_.cache().cache_status;
  if (mode == config::CacheStatusMode::kOff) return;
  http::CacheStatus status = outcome_.cache.cache_status();
  if (mode == config::CacheStatusMode::kKey) status.key = facts_.key.text;
  append_status_field(status, context_.cache_name(), lines_);
}

Step Response::send_error() {
  const int status = refusal_.status();
  const Error& error = refusal_.error();
  const stats::Side fault = side_of(error.source);
  context_.sheet().add(stats::kErrorAnswers, fault);
  outcome_.fault = fault;
  outcome_.error = error.context;
  outcome_.cache.refused(refusal_.reason().empty() ? name_of(error.code) : refusal_.reason());
  if (http::is_grpc_call(facts_.head())) return send_call_error();
  const ErrorPage page =
      make_error_page(status, error, caller_.ensure_request_id(), facts_.head().fields, facts_.site);
  begin_own(status);
  http::append_field(lines_, "Date", context_.http_date());
  lines_.append(page.block);
  hops_.describe_refusal(lines_);
  if (status == 405) http::append_field(lines_, "Allow", allowed_methods(facts_.site));
  lines_.append(refusal_.lines());
  if (facts_.site != nullptr) append_cache_status();
  send_own(page.body.size());
  if (facts_.head().method != http::Method::kHead) facts_.exchange->send_body(Slice::copy_of(page.body));
  return Step::kFinish;
}

// One head with the status 200 and no body. The log and the metrics keep the status that it stands for.
Step Response::send_call_error() {
  const std::string status = fail_call(refusal_.status(), refusal_.error(), outcome_, context_.sheet());
  begin_own(refusal_.status());
  lines_.append(refusal_.lines());
  http::append_field(lines_, "Content-Type", http::kGrpcType);
  http::append_field(lines_, "X-Request-ID", caller_.ensure_request_id());
  if (edits_headers()) edit_own(header_edits());
  const std::string_view blocks[] = {status, lines_};
  http::ResponseStart start;
  start.blocks = blocks;
  facts_.exchange->send_head(start);
  return Step::kFinish;
}

Step Response::send_redirect() {
  // The path is normalized like a key, so that a browser cannot read "/\\host" as another host.
  http::TargetKey key;
  const http::UriError error =
      http::make_key(caller_.scheme(), caller_.authority(), facts_.head().path, {}, key);
  if (error != http::UriError::kNone) {
    return refusal_.refuse(400, {ErrorCode::kInvalid, ErrorSource::kClient, false,
                                 "the request target is invalid: " + std::string(http::token_of(error))});
  }
  const config::RedirectStatus status = facts_.site->config.redirect->status;
  return send_redirect(std::stoi(show(config::Choice<config::RedirectStatus>{}, status)),
                       location_of(*facts_.site, key));
}

Step Response::send_redirect(int status, std::string_view location) {
  if (http::is_grpc_call(facts_.head())) {
    return refusal_.refuse(404, {ErrorCode::kNotFound, ErrorSource::kClient, false,
                                 "the site redirects this request, and a gRPC call cannot follow redirects"});
  }
  begin_own(status);
  http::append_field(lines_, "Date", context_.http_date());
  http::append_field(lines_, "Location", location);
  send_own(0);
  return Step::kFinish;
}

Step Response::send_to_region() {
  context_.sheet().add(stats::kRegionRedirects, stats::RegionRedirect::kSent);
  outcome_.cache.redirected("other-region");
  begin_own(307);
  http::append_field(lines_, "Date", context_.http_date());
  http::append_field(lines_, "Location", facts_.region_url);
  // The redirect depends on the client and on the current map.
  http::append_field(lines_, "Cache-Control", "no-store");
  if (facts_.cache().cache_status != config::CacheStatusMode::kOff) {
    http::CacheStatus status;
    status.detail = outcome_.cache.detail();
    append_status_field(status, context_.cache_name(), lines_);
  }
  if (edits_headers()) {
    config::HeaderValues::Value edits = header_edits();
    std::erase_if(edits, [](const config::HeaderValue& edit) {
      constexpr http::FieldSet kOfCaches = {http::FieldId::kCacheControl, http::FieldId::kCdnCacheControl,
                                            http::FieldId::kExpires, http::FieldId::kSurrogateControl};
      const http::FieldId id = http::field_id(edit.name);
      return id != http::FieldId::kOther && kOfCaches.has(id);
    });
    edit_own(edits);
  }
  start_own(0);
  return Step::kFinish;
}

Step Response::send_options() {
  begin_own(204);
  http::append_field(lines_, "Date", context_.http_date());
  http::append_field(lines_, "Allow", allowed_methods(facts_.site));
  send_own(std::nullopt);
  return Step::kFinish;
}

Step Response::send_text(int status, std::string_view type, std::string_view body) {
  begin_own(status);
  http::append_field(lines_, "Date", context_.http_date());
  http::append_field(lines_, "Content-Type", type);
  http::append_field(lines_, "Cache-Control", "no-store");
  send_own(body.size());
  facts_.exchange->send_body(Slice::copy_of(body));
  return Step::kFinish;
}

std::string Response::edit_upgrade(std::string block) const {
  if (!edits_headers()) return block;
  std::string edited;
  append_unedited(block, header_edits(), 101, edited);
  append_edits(header_edits(), 101, edited);
  return edited;
}

// Starts any head.
void Response::begin_own(int status) {
  CHECK(!outcome_.has_response());
  outcome_.status = status;
  outcome_.first_byte_ms = context_.loop().now_ms() - facts_.exchange->started_ms();
  lines_.clear();
  if (!limits_.lines().empty()) lines_ = limits_.lines();
}

void Response::send_own(std::optional<std::uint64_t> length) {
  if (edits_headers()) edit_own(header_edits());
  start_own(length);
}

void Response::edit_own(const config::HeaderValues::Value& edits) {
  edited_.clear();
  append_unedited(lines_, edits, outcome_.status, edited_);
  append_edits(edits, outcome_.status, edited_);
  lines_.swap(edited_);
}

void Response::start_own(std::optional<std::uint64_t> length) {
  const std::string_view blocks[] = {lines_};
  http::ResponseStart start;
  start.status = outcome_.status;
  start.blocks = blocks;
  start.has_length = length.has_value();
  start.length = length.value_or(0);
  facts_.exchange->send_head(start);
}

std::vector<Span> requested_spans(const RequestFacts& facts, const Object& object,
                                  const http::FieldList& fields, std::int64_t now_s) {
  const http::RequestHead& head = facts.head();
  const std::uint64_t length = object.body_size();
  if (head.method == http::Method::kHead || length == 0) return {};
  const http::Validators validators = http::validators_of(200, fields);
  if (http::evaluate(head, validators, http::Evaluate::kCache, now_s, object.meta().response_time_s) ==
      http::Precondition::kNotModified) {
    return {};
  }
  std::vector<Span> whole = {{0, length}};
  if (!head.fields.has(http::FieldId::kRange) || !http::if_range_holds(head.fields, validators, now_s))
    return whole;
  std::string joined;
  const http::RangeAnswer answer =
      http::answer_range(head.fields.combined(http::FieldId::kRange, joined), length, facts.range_limits());
  std::vector<Span> spans;
  switch (answer.kind) {
    case http::RangeAnswer::Kind::kWhole:
      return whole;
    case http::RangeAnswer::Kind::kUnsatisfiable:
      return {};
    case http::RangeAnswer::Kind::kSingle:
      return {{answer.single.first, answer.single.last + 1}};
    case http::RangeAnswer::Kind::kMultiple:
      for (const http::ByteRange& range : answer.ranges) spans.push_back({range.first, range.last + 1});
  }
  return spans;
}

}  // namespace meridian::edge

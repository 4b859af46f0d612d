#include "edge/telemetry/trace.h"

#include <algorithm>
#include <charconv>
#include <utility>

#include "edge/telemetry/label_text.h"
#include "edge/telemetry/span_text.h"
#include "lib/http/authority.h"

// Names and values of attributes are those of OpenTelemetry's semantic conventions for HTTP, where it has
// some.
namespace meridian::edge {
namespace {

// Of a trace that may not be wanted. Further attempts are not shown then.
constexpr std::size_t kMostKeptAttempts = 16;

bool is_known(http::Method method) {
  return method != http::Method::kOther && method != http::Method::kPurge;
}

// What a span is called, as the route that an app gives a path is not known here.
std::string_view name_of_span(std::string_view method) {
  return is_known(http::method_of(method)) ? method : "HTTP";
}

void add_method(std::string_view method, SpanText& span) {
  const bool known = is_known(http::method_of(method));
  span.text("http.request.method", known ? method : "_OTHER");
  if (!known) span.text("http.request.method_original", method);
}

void add_server(std::string_view authority, std::string_view scheme, SpanText& span) {
  std::string_view host;
  std::string_view port;
  if (!http::split_authority(authority, host, port)) return;
  unsigned number = scheme == "https" ? 443 : 80;
  std::from_chars(port.data(), port.data() + port.size(), number);
  span.text("server.address", host).number("server.port", number);
}

std::string_view reason_text(TracedFor reason) {
  constexpr std::string_view kTexts[] = {"ratio", "parent", "error", "slow"};
  return kTexts[static_cast<std::size_t>(reason)];
}

void add_phase(std::string_view key, std::int64_t us, SpanText& span) {
  if (us > 0) span.number(key, us);
}

}  // namespace

Trace::Trace(Tracing& tracing, QuickRandom& ids, const http::RequestHead& request, Origin origin)
    : tracing_(tracing), origin_(std::move(origin)), ids_(ids.fork()), method_(request.method_name) {
  set_target(request.path);
  here_.is_sampled = origin_.is_sampled;
  if (origin_.parent) {
    here_.trace_id = origin_.parent->trace_id;
  } else {
    ids_.write_digits(here_.trace_id.data());
    ids_.write_digits(here_.trace_id.data() + QuickRandom::kDigits);
  }
  ids_.write_digits(here_.span_id.data());
}

void Trace::set_target(std::string_view target) {
  std::string memory;
  path_ = tracing_.hidden().shown(target, memory);
}

http::TraceParent Trace::begin() {
  http::TraceParent parent = here_;
  ids_.write_digits(parent.span_id.data());
  return parent;
}

void Trace::end(const http::TraceParent& parent, const upstream::Attempt& attempt) {
  if (here_.is_sampled || fate_ == Fate::kWritten) return write_attempt(parent, attempt);
  if (fate_ == Fate::kOpen && kept_.size() < kMostKeptAttempts)
    kept_.push_back({parent, std::string(attempt.target), attempt});
}

void Trace::drop() {
  fate_ = Fate::kDropped;
  kept_.clear();
}

void Trace::write(const RequestRecord& record, std::int64_t ended_us, TracedFor reason) {
  fate_ = Fate::kWritten;
  for (Kept& kept : kept_) {
    kept.attempt.target = kept.target;
    write_attempt(kept.parent, kept.attempt);
  }
  kept_.clear();

  const http::RequestHead& head = record.exchange.request();
  const RequestOutcome& outcome = record.outcome;
  SpanText span({.trace_id = here_.trace(),
                 .span_id = here_.span(),
                 .parent_id = origin_.parent ? origin_.parent->span() : std::string_view(),
                 .state = origin_.state,
                 .began_ns = unix_ns(origin_.began_us),
                 .ended_ns = unix_ns(ended_us)},
                SpanText::Kind::kServer, name_of_span(method_));
  add_method(method_, span);
  const std::string_view path = path_;
  const std::size_t query = std::min(path.find('?'), path.size());
  span.text("url.scheme", head.scheme).text("url.path", path.substr(0, query));
  if (query < path.size()) span.text("url.query", path.substr(query + 1));
  add_server(head.authority, head.scheme, span);
  if (outcome.status != 0) span.number("http.response.status_code", outcome.status);
  span.text("client.address", tracing_.records().shown_address(record.client));
  span.text("network.protocol.version", http::version_name(head.version).substr(5));
  span.text("user_agent.original", head.fields.value(http::FieldId::kUserAgent));
  span.text("meridian.site", record.site).text("meridian.peer", record.peer);
  span.text("meridian.cache", text_of(outcome.cache.result()))
      .text("meridian.tier", text_of(outcome.cache.tier()));
  if (outcome.cache.miss_reason() != http::MissReason::kNone)
    span.text("meridian.miss", http::token_of(outcome.cache.miss_reason()));
  span.text("meridian.detail", outcome.cache.detail()).text("meridian.request_id", record.request_id);
  span.text("meridian.traced_for", reason_text(reason));
  if (outcome.status >= 500)
    span.text("error.type", std::to_string(outcome.status)).fail(outcome.error);
  else if (!record.completed && !outcome.error.empty())
    span.text("error.type", "aborted").fail(outcome.error);
  tracing_.spans().add(span.take());
}

void Trace::write_attempt(const http::TraceParent& parent, const upstream::Attempt& attempt) {
  SpanText span({.trace_id = parent.trace(),
                 .span_id = parent.span(),
                 .parent_id = here_.span(),
                 .state = origin_.state,
                 .began_ns = unix_ns(attempt.began_us),
                 .ended_ns = unix_ns(attempt.ended_us)},
                SpanText::Kind::kClient, name_of_span(method_));
  add_method(method_, span);
  const std::size_t mark = attempt.target.find("://");
  const std::string_view scheme = attempt.target.substr(0, mark);
  std::string_view authority = attempt.target.substr(std::min(mark + 3, attempt.target.size()));
  authority = authority.substr(0, authority.find('/'));
  span.text("url.full", std::string(attempt.target).append(path_));
  add_server(authority, scheme, span);
  if (attempt.status != 0) span.number("http.response.status_code", attempt.status);
  if (attempt.repeats > 0) span.number("http.request.resend_count", attempt.repeats);
  span.text("meridian.tier", attempt.tier);
  add_phase("meridian.wait_us", attempt.phases.wait_us, span);
  add_phase("meridian.connect_us", attempt.phases.connect_us, span);
  add_phase("meridian.tls_us", attempt.phases.tls_us, span);
  add_phase("meridian.first_byte_us", attempt.phases.first_byte_us, span);
  if (attempt.error)
    span.text("error.type", name_of(*attempt.error)).fail({});
  else if (attempt.status >= 400)
    span.text("error.type", std::to_string(attempt.status)).fail({});
  tracing_.spans().add(span.take());
}

}  // namespace meridian::edge

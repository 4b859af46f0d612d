#include "origin/server/origin_request_handler.h"

#include <array>
#include <charconv>
#include <span>
#include <utility>

#include "origin/server/access_log.h"

namespace meridian::origin {
namespace {

using config::FaultAbortMode;
using http::FieldId;
using http::Method;
using stats::OriginFault;

constexpr std::string_view kAllowed = "GET, HEAD, OPTIONS";
constexpr std::array kFaultKinds{OriginFault::kDelay,     OriginFault::kRate,     OriginFault::kStatus,
                                 OriginFault::kErrorRate, OriginFault::kTruncate, OriginFault::kReset,
                                 OriginFault::kHang,      OriginFault::kFlap};

PreparedResponse options_response() {
  PreparedResponse response;
  response.status = 204;
  response.headers.set("Allow", kAllowed);
  return response;
}

PreparedResponse path_error_response(PathError fault) {
  if (fault == PathError::kInvalidFileName) return text_response(404, "Not found.\n");
  if (fault == PathError::kEscape) return text_response(400, "The path leads outside the root folder.\n");
  return text_response(400, "The path has invalid percent-encoding.\n");
}

bool reads(Method method) { return method == Method::kGet || method == Method::kHead; }

}  // namespace

OriginRequestHandler::OriginRequestHandler(http::Exchange& exchange, WorkerContext& services,
                                           FinishedCallback ended)
    : exchange_(exchange), services_(services), ended_(std::move(ended)), timer_(services.loop, [this] {
        if (delayed_response_)
          send_response(*std::exchange(delayed_response_, std::nullopt));
        else
          inject_fault_or_route();
      }) {}

void OriginRequestHandler::start() {
  exchange_.set_handler(this);
  const http::RequestHead& request = exchange_.request();
  if (request.path == "*")
    return send_response(request.method == Method::kOptions ? options_response()
                                                            : path_error_response(PathError::kMalformed));
  const PathError fault = decode_request_target(request.path, target_);
  if (fault != PathError::kNone) return send_response(path_error_response(fault));

  plan_ = combine_matching_faults(services_.faults.faults(), request.method_name, path_for_rule_matching(),
                                  services_.loop.now_ms(), services_.rng);
  count_injected_faults();
  if (plan_.head_delay_ms > 0)
    timer_.arm(plan_.head_delay_ms);
  else
    inject_fault_or_route();
}

void OriginRequestHandler::inject_fault_or_route() {
  const bool cut_now = plan_.abort_mode != FaultAbortMode::kNone && !plan_.aborts_in_body;
  if (cut_now && plan_.abort_mode == FaultAbortMode::kHang && !std::exchange(hung_, true)) {
    // Hang until the client disconnects or the maximum hang time passes.
    return timer_.arm(kMaxHangMs);
  }
  if (cut_now) return exchange_.abort();
  if (plan_.status != 0)
    return send_response(text_response(plan_.status, "An active fault sent this response.\n"));
  route_request();
}

void OriginRequestHandler::route_request() {
  const http::RequestHead& request = exchange_.request();
  if (services_.shared.config.generated && is_generated_resource_path(request.path)) {
    if (request.method == Method::kOptions && !needs_request_body(request.path))
      return send_response(options_response());
    // Read the request body first, because /_echo reports its size and hash.
    if (needs_request_body(request.path) && exchange_.has_request_body()) return exchange_.read_body();
    return serve_generated_resource();
  }
  if (request.method == Method::kOptions) return send_response(options_response());
  if (!reads(request.method)) return send_response(unsupported_method_response(request.method, kAllowed));
  if (services_.shared.files == nullptr || (target_.hidden && !services_.shared.config.hidden)) {
    return send_response(path_error_response(PathError::kInvalidFileName));
  }
  serve_file();
}

void OriginRequestHandler::serve_generated_resource() {
  const std::string peer = exchange_.peer_address().to_string();
  const std::string boundary = make_multipart_boundary();
  send_after_delay(
      generate_response({exchange_.request(), peer, body_, services_.loop,
                         services_.shared.content_version.load(std::memory_order_relaxed), boundary}));
}

void OriginRequestHandler::serve_file() {
  const http::RequestHead& request = exchange_.request();
  std::string scratch;
  FileLookupRequest query{
      target_.relative, target_.wants_directory, path_for_rule_matching(),
      acceptable_codings(request.fields.combined_value(FieldId::kAcceptEncoding, scratch)),
      request.method == Method::kGet};
  auto work = [files = services_.shared.files, query = std::move(query)] { return files->find(query); };
  auto done = [this](Result<FileLookupResult> found) { on_file_lookup_done(std::move(found)); };
  if (!run_on_pool(services_.shared.pool, services_.loop, cancellation_.token(), std::move(work),
                   std::move(done))) {
    send_response(file_error_response(
        {ErrorCode::kUnavailable, ErrorSource::kOrigin, false, "the file queue is full"}));
  }
}

void OriginRequestHandler::on_file_lookup_done(Result<FileLookupResult> found) {
  if (closed_) return;
  send_response(found ? build_file_response(*std::move(found)) : file_error_response(found.error()));
}

PreparedResponse OriginRequestHandler::build_file_response(FileLookupResult found) {
  const std::string path = path_for_rule_matching();
  if (std::holds_alternative<TrailingSlashRedirect>(found)) {
    PreparedResponse response = text_response(301, "The address of a folder ends in a slash.\n");
    std::string location = encode_path(target_, true);
    if (!target_.query.empty()) location.append("?").append(target_.query);
    response.headers.set("Location", location);
    services_.shared.rules.add_matching_headers(path, response.headers);
    return response;
  }
  ResourceRepresentation representation;
  if (auto* file = std::get_if<SelectedStaticFile>(&found)) {
    representation = make_file_representation(std::move(*file), services_.loop, services_.shared.pool);
  } else {
    representation.content_type = "text/html; charset=utf-8";
    representation.headers.set("Cache-Control", "no-cache");
    representation.content = std::make_unique<MemoryContent>(std::get<DirectoryListingResult>(found).html);
  }
  services_.shared.rules.add_matching_headers(path, representation.headers);
  return respond_with_representation(exchange_.request(), std::move(representation),
                                     services_.loop.wall_ms() / 1000, make_multipart_boundary());
}

void OriginRequestHandler::send_after_delay(PreparedResponse response) {
  const std::int64_t delay_ms = response.delay_ms;
  if (delay_ms == 0) return send_response(std::move(response));
  delayed_response_ = std::move(response);
  timer_.arm(delay_ms);
}

void OriginRequestHandler::send_response(PreparedResponse response) {
  status_ = response.status;
  for (const std::string& hint : response.early_hints) exchange_.send_1xx_response(103, hint);
  if (closed_) return;
  if (!response.headers.has("Date"))
    response.headers.set("Date", services_.date.formatted_date(services_.loop.wall_ms() / 1000));
  response.headers.set("Server", "meridian-origin");
  send_response_head(exchange_, response);
  if (closed_) return;
  if (!response.body || exchange_.request().method == Method::kHead) return exchange_.finish();
  pump_.emplace(exchange_, std::move(response.body), std::move(response.trailer_block), plan_);
  pump_->send_until_blocked();
}

void OriginRequestHandler::on_request_body(std::string_view bytes, bool last, const http::FieldList&) {
  body_.add(bytes);
  if (last)
    serve_generated_resource();
  else
    exchange_.read_body();
}

void OriginRequestHandler::on_drained() {
  if (pump_) pump_->send_until_blocked();
}

void OriginRequestHandler::on_closed(bool completed) {
  closed_ = true;
  cancellation_.cancel();
  timer_.cancel();
  if (pump_) pump_->stop();
  const int status = completed ? status_ : 0;
  services_.counters.add(stats::kServerRequests, stats::status_class(status));
  services_.counters.add_n(stats::kServerBytesOut, exchange_.bytes_sent());
  if (services_.shared.log != nullptr) write_access_log(status);
  ended_(*this);
}

std::string OriginRequestHandler::path_for_rule_matching() const {
  std::string path = "/" + target_.relative;
  if (target_.wants_directory && path.size() > 1) path += '/';
  return path;
}

std::string OriginRequestHandler::make_multipart_boundary() {
  std::string boundary = "meridian";
  char digits[16];
  for (int i = 0; i < 2; ++i) {
    boundary.append(digits, std::to_chars(digits, digits + sizeof digits, services_.rng.next(), 16).ptr);
  }
  return boundary;
}

void OriginRequestHandler::count_injected_faults() {
  for (const OriginFault kind : kFaultKinds) {
    if (plan_.has_kind(kind)) services_.counters.add(stats::kServerFaults, kind);
  }
}

void OriginRequestHandler::write_access_log(int status) {
  const http::RequestHead& request = exchange_.request();
  services_.shared.log->write(format_combined_log_line(
      {exchange_.peer_address().ip(), services_.loop.wall_ms(), request.method_name, request.path,
       http::version_name(request.version), status, exchange_.bytes_sent(),
       request.fields.value(FieldId::kReferer), request.fields.value(FieldId::kUserAgent)}));
}

}  // namespace meridian::origin

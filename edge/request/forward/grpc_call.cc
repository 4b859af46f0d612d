#include "edge/request/forward/grpc_call.h"

#include "edge/request/response/error_page.h"

namespace meridian::edge {
namespace {

// Longest gRPC deadline that the edge enforces. A longer deadline is forwarded to the origin but not enforced
// here; some clients send one to mean "no deadline".
constexpr std::int64_t kLongestDeadlineMs = std::int64_t{365} * 86'400'000;

// Sets the timeout for the client's request body to twice the idle timeout of the origin stream, so that the
// idle timeout expires first. Only the origin stream can tell that the call is idle, because it sees traffic
// in both directions.
void extend_body_timeout(const RequestState& request_state) {
  const std::int64_t idle_ms = request_state.site->config.upstream.grpc_idle_timeout_ms;
  request_state.exchange->set_body_timeout(idle_ms == 0 ? kLongestDeadlineMs : 2 * idle_ms);
}

}  // namespace

std::optional<upstream::GrpcCallOptions> begin_grpc_call(const RequestState& request_state) {
  if (!request_state.site->config.grpc || !http::is_grpc_call(request_state.head())) return std::nullopt;
  extend_body_timeout(request_state);
  upstream::GrpcCallOptions call;
  const http::Field* const timeout = request_state.head().fields.find(http::kGrpcTimeoutField);
  const auto timeout_ms = timeout == nullptr ? std::nullopt : http::parse_grpc_timeout(timeout->value);
  if (timeout_ms && *timeout_ms <= kLongestDeadlineMs)
    call.deadline_ms = request_state.exchange->started_ms() + *timeout_ms;
  return call;
}

upstream::WebRpc begin_web_rpc(const RequestState& request_state) {
  const http::RequestHead& head = request_state.head();
  if (head.method != http::Method::kPost ||
      !http::is_web_rpc_content_type(head.fields.value(http::FieldId::kContentType)))
    return upstream::WebRpc::kNone;
  if (!request_state.exchange->request_content_length()) extend_body_timeout(request_state);
  return request_state.site->config.grpc ? upstream::WebRpc::kConfigured : upstream::WebRpc::kClaimed;
}

void record_grpc_status(http::GrpcCode code, RequestOutcome& outcome, stats::ThreadCounters& counters) {
  if (outcome.grpc) return;
  outcome.grpc = code;
  counters.add(stats::kGrpcCalls, code);
}

void record_grpc_status(const FillHead& response, RequestOutcome& outcome, stats::ThreadCounters& counters) {
  http::FieldList fields;
  http::parse_header_block(response.no_body ? response.block : response.trailer_block, fields);
  const http::GrpcCode otherwise =
      response.status == 200 ? http::GrpcCode::kUnknown : http::grpc_code_for_http_status(response.status);
  record_grpc_status(http::parse_grpc_status(fields).value_or(otherwise), outcome, counters);
}

std::string fail_grpc_call(int status, const Error& error, RequestOutcome& outcome,
                           stats::ThreadCounters& counters) {
  const bool is_late = error.code == ErrorCode::kTimeout && error.source == ErrorSource::kClient;
  // Map 429 to RESOURCE_EXHAUSTED, because clients retry UNAVAILABLE, which would defeat the rate limit.
  const http::GrpcCode code = is_late         ? http::GrpcCode::kDeadlineExceeded
                              : status == 429 ? http::GrpcCode::kResourceExhausted
                                              : http::grpc_code_for_http_status(status);
  record_grpc_status(code, outcome, counters);
  const bool broke_off = outcome.has_response() && error.source == ErrorSource::kOrigin;
  std::string lines;
  http::append_grpc_status(
      code, broke_off ? "the origin broke off its response" : client_error_message(error), lines);
  return lines;
}

}  // namespace meridian::edge

#include "edge/request/admission/forward_auth_check.h"

#include <algorithm>
#include <utility>

#include "edge/access/forward_auth_request.h"
#include "edge/request/forward/grpc_call.h"

namespace meridian::edge {

ForwardAuthCheck::ForwardAuthCheck(LoopContext& context, RequestState& request_state, Rejection& refusal,
                                   RequesterInfo& caller, ResponseSender& response, ForwardAuthState& state,
                                   StepRunner& runner)
    : context_(context),
      request_state_(request_state),
      rejection_(refusal),
      caller_(caller),
      response_(response),
      state_(state),
      runner_(runner),
      deadline_(context.loop(), [this] { on_deadline(); }) {}

Step ForwardAuthCheck::start(std::span<const std::uint32_t> entries) {
  const SiteAccessPolicy& access = *request_state_.site->access;
  const auto has_service = [&](std::uint32_t entry) {
    return access.requirement_at(entry).forward_auth != nullptr;
  };
  if (std::ranges::none_of(entries, has_service)) return Step::kAdmit;
  // Host and path are normalized as in the cache key, so that the service judges the URL that is served.
  const std::string_view target = request_state_.head().path;
  if (!input_.set_url(caller_.scheme(), caller_.authority(), target == "*" ? "/" : target)) {
    return rejection_.reject(
        400, {ErrorCode::kInvalid, ErrorSource::kClient, false, "the request target is invalid"});
  }
  remaining_ = entries;
  return ask_remaining_services();
}

void ForwardAuthCheck::reset() {
  leave_call();
  deadline_.cancel();
  admissions_.clear();
  request_state_.auth_cookie_lines.clear();
}

Step ForwardAuthCheck::ask_remaining_services() {
  // The call's own timeout should fire first, because the circuit breaker counts that one.
  constexpr std::int64_t kDeadlineSlackMs = 100;
  for (; !remaining_.empty(); remaining_ = remaining_.subspan(1)) {
    const ForwardAuthService* const service = current_service().get();
    if (service == nullptr) continue;
    if (service->servers == nullptr) return fail_closed("the file of `ca` is unusable");
    make_key(*service);
    std::shared_ptr<const ForwardAuthAnswer> cached = state_.cache.find(key_, context_.loop().now_ms());
    if (!cached) {
      deadline_.arm(service->config.timeout_ms + kDeadlineSlackMs);
      wait_for_call(service->has_cacheable_answers.load(std::memory_order_relaxed));
      return Step::kWait;
    }
    if (const std::optional<Step> refusal = apply_answer(std::move(cached), true)) return *refusal;
  }
  return Step::kAdmit;
}

void ForwardAuthCheck::make_key(const ForwardAuthService& service) {
  if (service.inputs.has_client) {
    // Without an address, the service would judge by the edge's own, which it may trust.
    const SocketAddress client = caller_.client_socket_address();
    input_.client = client.is_valid() ? client.ip() : std::string("0.0.0.0");
  }
  const ForwardAuthSubject subject{request_state_.head(), input_.scheme(), input_.authority(),
                                   input_.path(),         input_.query(),  input_.client};
  append_forward_auth_lines(service.inputs, subject, key_.assign(service.key_prefix));
}

void ForwardAuthCheck::wait_for_call(bool may_share) {
  const auto running = may_share ? state_.joinable_calls.find(key_) : state_.joinable_calls.end();
  if (running != state_.joinable_calls.end()) {
    call_ = running->second->shared_from_this();
  } else {
    call_ = std::make_shared<ForwardAuthCall>(
        context_.loop(), context_.counters(), state_, current_service(), key_,
        context_.worker_share(request_state_.edge_config().access.remember_bytes));
    call_->start(*context_.sites().connections_to(current_service()->servers, *request_state_.view),
                 may_share);
  }
  position_ = call_->add_waiter(*this);
}

void ForwardAuthCheck::leave_call() {
  if (call_) call_->remove_waiter(position_);
  call_.reset();
}

void ForwardAuthCheck::on_answer(std::shared_ptr<const ForwardAuthAnswer> answer, bool is_shared) {
  call_.reset();
  deadline_.cancel();
  if (const std::optional<Step> refusal = apply_answer(std::move(answer), is_shared))
    return runner_.resume(*refusal);
  remaining_ = remaining_.subspan(1);
  runner_.resume(ask_remaining_services());
}

void ForwardAuthCheck::on_unshareable_answer() { wait_for_call(false); }

void ForwardAuthCheck::on_deadline() {
  leave_call();
  runner_.resume(fail_closed("it did not answer in time"));
}

std::optional<Step> ForwardAuthCheck::apply_answer(std::shared_ptr<const ForwardAuthAnswer> answer,
                                                   bool is_cached) {
  using enum stats::ForwardAuth;
  if (answer->decision == ForwardAuthAnswer::Decision::kFailed) return fail_closed(answer->failure);
  const bool admits = answer->decision == ForwardAuthAnswer::Decision::kAdmit;
  count(is_cached ? kCached : admits ? kAdmitted : kRefused);
  request_state_.auth_cookie_lines.append(answer->cookie_lines);
  if (!admits) return refuse(*answer);
  add_headers(*answer);
  admissions_.push_back(std::move(answer));
  return std::nullopt;
}

void ForwardAuthCheck::add_headers(const ForwardAuthAnswer& answer) {
  const std::vector<std::string>& keyed = request_state_.site->forward_auth_key_headers;
  for (const auto& header : answer.headers) {
    http::FieldList& fields = request_state_.mutable_head().fields;
    fields.remove(header.first);
    fields.add(header.first, header.second);
    const auto is_it = [&](const std::string& name) {
      return http::equals_ignoring_case(name, header.first);
    };
    if (std::ranges::none_of(keyed, is_it)) request_state_.is_identified = true;
  }
}

Step ForwardAuthCheck::refuse(const ForwardAuthAnswer& answer) {
  const AccessDenialText& text = record_denial(AccessDenialReason::kForwardRefused);
  const http::RequestHead& head = request_state_.head();
  const config::ValueTemplate& login = current_service()->login;
  if (answer.status == 401 && !login.empty() && is_page_navigation(head)) {
    input_.request = &head;
    caller_.set_template_values(login.placeholders(), input_);
    std::string lines;
    http::append_field(lines, "Location", login.expand(input_));
    return response_.send_forward_auth_refusal(http::is_safe_method(head.method) ? 302 : 303, lines, {});
  }
  const bool is_redirect = answer.status < 400;
  if (http::is_grpc_call(head) || (!is_redirect && answer.body.empty())) {
    rejection_.header_lines().append(answer.refusal_lines);
    return rejection_.reject(is_redirect ? 401 : answer.status,
                             {ErrorCode::kRefused, ErrorSource::kClient, false,
                              std::string(text.explanation.substr(0, text.explanation.size() - 1))});
  }
  return response_.send_forward_auth_refusal(
      answer.status, answer.body.empty() ? answer.refusal_lines : answer.refusal_lines + answer.body_lines,
      answer.body);
}

Step ForwardAuthCheck::fail_closed(const std::string& why) {
  count(stats::ForwardAuth::kFailed);
  return rejection_.reject(
      record_denial(AccessDenialReason::kForwardUnavailable).status,
      {ErrorCode::kUnavailable, ErrorSource::kOrigin, true, "the service of require.forward failed: " + why});
}

void ForwardAuthCheck::count(stats::ForwardAuth result) {
  if (!request_state_.is_outside_check) context_.counters().add(stats::kForwardAuth, result);
}

const AccessDenialText& ForwardAuthCheck::record_denial(AccessDenialReason reason) {
  if (!request_state_.is_outside_check)
    context_.counters().add(stats::kAccessRefused, stats::to_label_value<stats::AccessRefusal>(reason));
  rejection_.set_reason(access_denial_text(reason).token);
  return access_denial_text(reason);
}

}  // namespace meridian::edge

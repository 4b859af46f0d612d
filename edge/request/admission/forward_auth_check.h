#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "config/rules/value_template.h"
#include "edge/access/refusal.h"
#include "edge/fill/loop_context.h"
#include "edge/request/client/requester_info.h"
#include "edge/request/rejection.h"
#include "edge/request/request_state.h"
#include "edge/request/response/response_sender.h"
#include "edge/sites/forward_auth_call.h"

namespace meridian::edge {

// Asks the services of `require.forward` about one request, one after another, and applies their answers
// (docs/serve/forward-auth.md). Runs after the other checks of `require`.
class ForwardAuthCheck final : private ForwardAuthCall::Waiter {
 public:
  ForwardAuthCheck(LoopContext& context, RequestState& request_state, Rejection& refusal,
                   RequesterInfo& caller, ResponseSender& response, ForwardAuthState& state,
                   StepRunner& runner);
  ~ForwardAuthCheck() { leave_call(); }
  ForwardAuthCheck(const ForwardAuthCheck&) = delete;
  ForwardAuthCheck& operator=(const ForwardAuthCheck&) = delete;

  // `entries` are the indexes of the site's requirements that apply. They must stay valid until reset().
  Step start(std::span<const std::uint32_t> entries);
  // Cancels a wait, and releases the values of the headers that the request was given.
  void reset();

 private:
  void on_answer(std::shared_ptr<const ForwardAuthAnswer> answer, bool is_shared) override;
  void on_unshareable_answer() override;
  void on_deadline();

  const std::shared_ptr<const ForwardAuthService>& current_service() const {
    return request_state_.site->access->requirement_at(remaining_.front()).forward_auth;
  }
  Step ask_remaining_services();
  void make_key(const ForwardAuthService& service);
  void wait_for_call(bool may_share);
  void leave_call();
  // Returns nullopt if the answer admits the request.
  std::optional<Step> apply_answer(std::shared_ptr<const ForwardAuthAnswer> answer, bool is_cached);
  void add_headers(const ForwardAuthAnswer& answer);
  Step refuse(const ForwardAuthAnswer& answer);
  Step fail_closed(const std::string& why);
  void count(stats::ForwardAuth result);
  const AccessDenialText& record_denial(AccessDenialReason reason);

  LoopContext& context_;
  RequestState& request_state_;
  Rejection& rejection_;
  RequesterInfo& caller_;
  ResponseSender& response_;
  ForwardAuthState& state_;
  StepRunner& runner_;
  std::span<const std::uint32_t> remaining_;  // the requirements that have not admitted the request yet
  config::TemplateInput input_;
  std::string key_;
  std::shared_ptr<ForwardAuthCall> call_;  // set while the request waits
  ForwardAuthCall::WaiterPosition position_;
  Timer deadline_;
  // Backing storage for headers in the edited request head.
  std::vector<std::shared_ptr<const ForwardAuthAnswer>> admissions_;
};

}  // namespace meridian::edge

#pragma once

#include <optional>
#include <span>
#include <string>

#include "edge/fill/loop_context.h"
#include "edge/request/admission/rule_selector.h"
#include "edge/request/client/requester_info.h"
#include "edge/request/rejection.h"
#include "edge/request/request_state.h"
#include "edge/request/response/response_sender.h"
#include "edge/telemetry/request_record.h"
#include "lib/http/bad_message.h"

namespace meridian::edge {

// Checks a site's requirements on the client's connection: `https.only` and `client_certificate`. Created per
// request.
class TlsRequirementChecker {
 public:
  TlsRequirementChecker(LoopContext& context, RequestState& request_state, RequestOutcome& outcome,
                        Rejection& refusal, RequesterInfo& caller, RuleSelector& rules,
                        ResponseSender& response)
      : context_(context),
        request_state_(request_state),
        outcome_(outcome),
        rejection_(refusal),
        caller_(caller),
        rules_(rules),
        response_(response) {}

  // Returns the step that responds to the request, or nullopt if the request may proceed.
  std::optional<Step> check_https_and_client_cert();

 private:
  Step redirect_to_https();
  std::string https_redirect_port_suffix(bool names_port) const;
  std::optional<Step> check_client_certificate();
  std::optional<http::BadMessageReason> verify_client_certificate(
      const TlsInfo* tls, bool is_optional, std::span<const std::string> further_names) const;
  Step refuse(http::BadMessageReason reason, std::string sentence);

  LoopContext& context_;
  RequestState& request_state_;
  RequestOutcome& outcome_;
  Rejection& rejection_;
  RequesterInfo& caller_;
  RuleSelector& rules_;
  ResponseSender& response_;
};

}  // namespace meridian::edge

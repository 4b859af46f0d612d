#pragma once

#include <optional>
#include <span>
#include <string>

#include "edge/fill/loop_context.h"
#include "edge/request/caller.h"
#include "edge/request/request_state.h"
#include "edge/request/response.h"
#include "edge/request/rule_choice.h"
#include "lib/http/bad_message.h"

namespace meridian::edge {

// Checks a site's requirements for the connection that a client's request came by: `https.only` and
// `client_certificate`. Made for one request.
class ConnectionCheck {
 public:
  ConnectionCheck(LoopContext& context, RequestState& state, Caller& caller, RuleChoice& rules,
                  Response& response)
      : context_(context), state_(state), caller_(caller), rules_(rules), response_(response) {}

  // The step that answers the request; nothing: the request may go on.
  std::optional<Step> run();

 private:
  Step send_to_https();
  std::string https_port(bool names_port) const;
  std::optional<Step> check_certificate();
  std::optional<http::BadMessage> judge_certificate(const TlsInfo* tls, bool is_optional,
                                                    std::span<const std::string> further_names) const;
  Step refuse(http::BadMessage reason, std::string sentence);

  LoopContext& context_;
  RequestState& state_;
  Caller& caller_;
  RuleChoice& rules_;
  Response& response_;
};

}  // namespace meridian::edge

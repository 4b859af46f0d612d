#pragma once

#include <optional>
#include <string>

#include "config/rules/value_template.h"
#include "edge/request/client/requester_info.h"
#include "edge/request/rejection.h"
#include "edge/request/request_state.h"
#include "edge/request/response/response_sender.h"

namespace meridian::edge {

// Carries out the actions of a site that precede the cache lookup: redirects, fixed responses, CORS
// preflights and keyed headers. Used only if Site::has_request_actions is true. Both functions return nullopt
// if the request goes on.
class RequestActions {
 public:
  RequestActions(RequestState& request_state, Rejection& refusal, RequesterInfo& caller,
                 ResponseSender& response)
      : request_state_(request_state), rejection_(refusal), caller_(caller), response_(response) {}

  // Sends the answers that reveal no content, and so need no credentials.
  std::optional<Step> try_answer_before_access_check();
  // Call after the decision whether the request bypasses the cache.
  std::optional<Step> answer_or_edit_request();

 private:
  std::optional<Step> try_redirect_by_map();
  bool compute_keyed_headers();
  void remove_unforwarded_headers();

  RequestState& request_state_;
  Rejection& rejection_;
  RequesterInfo& caller_;
  ResponseSender& response_;
  config::TemplateInput input_;
  http::UrlCacheKey url_;
  std::string keyed_lines_;  // backing storage for headers in the edited request head
};

}  // namespace meridian::edge

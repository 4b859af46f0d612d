#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "edge/access/credentials.h"
#include "edge/access/path_readings.h"
#include "edge/fill/loop_context.h"
#include "edge/request/admission/rule_choice.h"
#include "edge/request/client/caller.h"
#include "edge/request/peer/hop_service.h"
#include "edge/request/refusal.h"
#include "edge/request/request_facts.h"

namespace meridian::edge {

// Decides whether a request meets the requirements of the site and its rules, and takes the credentials out
// of it (docs/access.md). Addresses come first, then signatures and tokens, and passwords last: a client that
// is refused anyway is not asked for one, and costs no hashing.
class AccessCheck {
 public:
  AccessCheck(LoopContext& context, RequestState& request_state, Rejection& refusal, RequestSender& caller,
              RuleSelector& rules, PeerRequestService& peer_service, CredentialCache& memory,
              StepRunner& runner)
      : context_(context),
        request_state_(request_state),
        rejection_(refusal),
        caller_(caller),
        rules_(rules),
        peer_service_(peer_service),
        runner_(runner),
        credentials_(memory, context.counters()) {}

  // For a site with requirements.
  Step begin();
  void reset() { ticket_.reset(); }

 private:
  const AccessRequirement& requirement(std::uint32_t entry) const {
    return request_state_.site->access->at(entry).requirement;
  }
  AccessCheckInput make_auth_input();
  CredentialChecker::Refusal check_network_and_country(const config::RequireConfig& require) const;
  CredentialChecker::Refusal check_signature_and_token(const AccessRequirement& requirement);
  Step check_logins();
  Step on_password_checked(bool is_right);
  Step grant_access();
  void remove_cookies();
  void record_denial(AccessRefusal refusal);
  Step deny_access(AccessRefusal refusal);

  LoopContext& context_;
  RequestState& request_state_;
  Rejection& rejection_;
  RequestSender& caller_;
  RuleSelector& rules_;
  PeerRequestService& peer_service_;
  StepRunner& runner_;
  CredentialChecker credentials_;
  PathInterpretations readings_;
  std::vector<std::uint32_t> entries_;    // of the site's requirements: those that apply
  std::size_t next_login_ = 0;            // among these
  std::shared_ptr<AccessCheck*> ticket_;  // while a password is hashed
  std::string target_;                    // viewed by the request's head, as the next one
  std::string cookies_;
};

}  // namespace meridian::edge

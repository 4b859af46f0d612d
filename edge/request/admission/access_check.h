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
  AccessCheck(LoopContext& context, RequestFacts& facts, Refusal& refusal, Caller& caller, RuleChoice& rules,
              HopService& hops, VerifiedMemory& memory, StepRunner& runner)
      : context_(context),
        facts_(facts),
        refusal_(refusal),
        caller_(caller),
        rules_(rules),
        hops_(hops),
        runner_(runner),
        credentials_(memory, context.sheet()) {}

  // For a site with requirements.
  Step begin();
  void reset() { ticket_.reset(); }

 private:
  const Requirement& requirement(std::uint32_t entry) const {
    return facts_.site->access->at(entry).requirement;
  }
  Applicant applicant();
  Credentials::Refusal check_place(const config::RequireConfig& require) const;
  Credentials::Refusal check_proofs(const Requirement& requirement);
  Step check_logins();
  Step take_verdict(bool is_right);
  Step admit();
  void remove_cookies();
  void note(AccessRefusal refusal);
  Step refuse(AccessRefusal refusal);

  LoopContext& context_;
  RequestFacts& facts_;
  Refusal& refusal_;
  Caller& caller_;
  RuleChoice& rules_;
  HopService& hops_;
  StepRunner& runner_;
  Credentials credentials_;
  PathReadings readings_;
  std::vector<std::uint32_t> entries_;    // of the site's requirements: those that apply
  std::size_t next_login_ = 0;            // among these
  std::shared_ptr<AccessCheck*> ticket_;  // while a password is hashed
  std::string target_;                    // viewed by the request's head, as the next one
  std::string cookies_;
};

}  // namespace meridian::edge

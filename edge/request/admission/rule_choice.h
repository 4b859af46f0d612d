#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "edge/access/path_readings.h"
#include "edge/fill/loop_context.h"
#include "edge/request/client/caller.h"
#include "edge/request/refusal.h"
#include "edge/request/request_facts.h"
#include "edge/sites/rule_set.h"

namespace meridian::edge {

// Finds the rules of the site that apply to a request, and gives the request the site with these rules
// applied.
class RuleSelector final : private RuleMatchInput {
 public:
  RuleSelector(LoopContext& context, RequestState& request_state, Rejection& refusal, RequestSender& caller)
      : context_(context), request_state_(request_state), rejection_(refusal), caller_(caller) {}

  Step apply();
  // Whether the rule's `when` and `unless` let it apply to the request.
  bool conditions_hold(const config::RuleConfig& rule) const { return rule_conditions_match(rule, *this); }
  // The demands that rules for other spellings of the path make on the client's certificate. Returns nullopt
  // if the demands depend on the path, and apps may read this path as any other.
  std::optional<RuleSet::ClientCertRequirement> certificate_requirement();
  // Refuses a path on which a guard depends and that apps read in different ways.
  Step refuse_ambiguous_path();
  void reset() {
    if (host_.empty() && !client_.valid()) return;
    host_.clear();
    client_ = {};
  }

 private:
  // RuleSubject
  const http::RequestHead& head() const override { return request_state_.head(); }
  std::string_view scheme() const override { return caller_.scheme(); }
  std::string_view host() const override;
  const SocketAddress& client() const override;
  const geo::Place& client_location() const override { return context_.client_locations().find(client()); }

  // Returns the step that refuses the request, or nullopt if it may go on.
  std::optional<Step> find_limits(std::string_view key_path);
  Step reject_invalid_target(std::string_view why);

  LoopContext& context_;
  RequestState& request_state_;
  Rejection& rejection_;
  RequestSender& caller_;
  RuleSet::Match match_;
  PathInterpretations readings_;
  RuleSet::Match limiting_;
  std::vector<std::uint32_t> found_;
  mutable std::string host_;  // these two are found out when a rule asks for them
  mutable SocketAddress client_;
};

}  // namespace meridian::edge

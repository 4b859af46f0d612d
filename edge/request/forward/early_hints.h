#pragma once

#include <optional>
#include <string>

#include "edge/fill/hint_learner.h"
#include "edge/fill/loop_context.h"
#include "edge/request/client/caller.h"
#include "edge/request/request_facts.h"
#include "edge/telemetry/request_record.h"
#include "lib/http/message.h"

namespace meridian::edge {

// The interim responses that a request gets while it waits for the origin: the origin's own, and a 103 Early
// Hints (RFC 8297) that the edge makes from the links of earlier responses.
class EarlyHints {
 public:
  EarlyHints(LoopContext& context, const RequestFacts& facts, Caller& caller, const RequestOutcome& outcome)
      : context_(context), facts_(facts), caller_(caller), outcome_(outcome) {}

  // Sends the edge's own 103, if there are hints for this request. Call it after access is granted.
  void send_known();
  void pass_on(const http::ResponseHead& interim);
  // Returns nullopt if no hints can be learned from the response to this request.
  std::optional<HintLearner::Visit> visit();
  void reset() { has_looked_ = false; }

 private:
  bool is_navigation() const;
  bool is_among(config::HintClients clients) const;
  bool asks_for_page() const;
  bool name_page(HintLearner::Visit& to);
  void append_known(std::string& block);

  LoopContext& context_;
  const RequestFacts& facts_;
  Caller& caller_;
  const RequestOutcome& outcome_;
  bool has_looked_ = false;  // a request may ask the origin more than once
};

}  // namespace meridian::edge

#pragma once

#include <optional>
#include <string>

#include "edge/fill/hint_learner.h"
#include "edge/fill/loop_context.h"
#include "edge/request/caller.h"
#include "edge/request/request_state.h"
#include "lib/http/message.h"

namespace meridian::edge {

// The interim responses that a request gets while it waits for the origin: the origin's own, and a 103 Early
// Hints (RFC 8297) that the edge makes from the links of earlier responses.
class EarlyHints {
 public:
  EarlyHints(LoopContext& context, RequestState& state, Caller& caller)
      : context_(context), state_(state), caller_(caller) {}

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
  RequestState& state_;
  Caller& caller_;
  bool has_looked_ = false;  // a request may ask the origin more than once
};

}  // namespace meridian::edge

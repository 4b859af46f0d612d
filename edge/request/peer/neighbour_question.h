#pragma once

#include <memory>

#include "edge/fill/loop_context.h"
#include "edge/request/request_facts.h"
#include "edge/request/response/response.h"

namespace meridian::edge {

// Answers another edge that has lost its link to the control plane, and asks for the events of the log after
// its position; or one of another region that asks what clients request most here.
class PeerQueryHandler {
 public:
  PeerQueryHandler(LoopContext& context, const RequestState& request_state, ResponseSender& response,
                   StepRunner& runner)
      : context_(context), request_state_(request_state), response_(response), runner_(runner) {}

  // Whether the request is such a question, where an edge makes it.
  bool is_internal_path() const { return request_state_.head().path.starts_with("/.meridian/"); }
  Step handle_query();
  // Stops waiting for a pending answer.
  void reset() { ticket_.reset(); }

 private:
  Step send_hot_list();
  LoopContext& context_;
  const RequestState& request_state_;
  ResponseSender& response_;
  StepRunner& runner_;
  std::shared_ptr<PeerQueryHandler*> ticket_;  // held while another thread owes an answer
};

}  // namespace meridian::edge

#pragma once

#include <memory>

#include "edge/fill/loop_context.h"
#include "edge/request/request_state.h"
#include "edge/request/response.h"

namespace meridian::edge {

// Answers another edge that has lost its link to the control plane, and asks for the events of the log after
// its position; or one of another region that asks what clients request most here.
class NeighbourQuestion {
 public:
  NeighbourQuestion(LoopContext& context, RequestState& state, Response& response, StepWalker& walker)
      : context_(context), state_(state), response_(response), walker_(walker) {}

  // Whether the request is such a question, where an edge makes it.
  bool is_asked() const { return state_.head().path.starts_with("/.meridian/"); }
  Step answer();
  // Stops waiting for a pending answer.
  void reset() { ticket_.reset(); }

 private:
  Step answer_hot_objects();
  LoopContext& context_;
  RequestState& state_;
  Response& response_;
  StepWalker& walker_;
  std::shared_ptr<NeighbourQuestion*> ticket_;  // held while another thread owes an answer
};

}  // namespace meridian::edge

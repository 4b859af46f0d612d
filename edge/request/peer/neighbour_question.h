#pragma once

#include <memory>

#include "edge/fill/loop_context.h"
#include "edge/request/request_facts.h"
#include "edge/request/response/response.h"

namespace meridian::edge {

// Answers another edge that has lost its link to the control plane, and asks for the events of the log after
// its position; or one of another region that asks what clients request most here.
class NeighbourQuestion {
 public:
  NeighbourQuestion(LoopContext& context, const RequestFacts& facts, Response& response, StepRunner& runner)
      : context_(context), facts_(facts), response_(response), runner_(runner) {}

  // Whether the request is such a question, where an edge makes it.
  bool is_asked() const { return facts_.head().path.starts_with("/.meridian/"); }
  Step answer();
  // Stops waiting for a pending answer.
  void reset() { ticket_.reset(); }

 private:
  Step answer_hot_objects();
  LoopContext& context_;
  const RequestFacts& facts_;
  Response& response_;
  StepRunner& runner_;
  std::shared_ptr<NeighbourQuestion*> ticket_;  // held while another thread owes an answer
};

}  // namespace meridian::edge

#pragma once

#include <memory>
#include <optional>

#include "edge/fill/loop_context.h"
#include "edge/request/request_state.h"
#include "edge/request/response/response_sender.h"
#include "lib/base/cancellation.h"

namespace meridian::edge {

// Serves two internal queries from other edges: recent control plane events, for an edge that has lost its
// control plane connection, and the list of most requested responses, for prefetching.
class PeerQueryHandler {
 public:
  PeerQueryHandler(LoopContext& context, const RequestState& request_state, ResponseSender& response,
                   StepRunner& runner)
      : context_(context), request_state_(request_state), response_(response), runner_(runner) {}

  // Returns true if the path is that of an internal query. Meaningful only for a request from an edge.
  bool is_internal_path() const { return request_state_.head().path.starts_with("/.meridian/"); }
  Step handle_query();
  // Cancels the wait for a pending result.
  void reset() { cancellation_.reset(); }

 private:
  Step send_hot_list();
  LoopContext& context_;
  const RequestState& request_state_;
  ResponseSender& response_;
  StepRunner& runner_;
  // Set while another thread prepares the result.
  std::optional<CancellationSource> cancellation_;
};

}  // namespace meridian::edge

#pragma once

#include <utility>

#include "control-plane/api/server/api_request.h"
#include "control-plane/api/server/tenant_share.h"
#include "control-plane/api/server/work_queue.h"

namespace meridian::control {

// Runs `work` on `thread` (or on the event loop if that is nullptr), then calls `done` with the result on the
// loop if the client is still connected. Responds with 503 if the queue is full.
template <class Work, class Done>
void run_in_background(WorkQueue& queue, BlockingThread* thread, const ApiRequest& request, Work work,
                       Done done) {
  const auto is_wanted = [call = request.call] { return call->is_client_connected(); };
  const auto go_on = [call = request.call, done = std::move(done)](auto result) {
    if (call->is_client_connected()) done(std::move(result));
  };
  if (!queue.submit_to_thread(thread, is_wanted, std::move(work), go_on, tenant_of(request.token)))
    request.respond(problem_response(503, "overloaded",
                                     "Too many requests wait to be checked on this node. Try again soon."));
}

}  // namespace meridian::control

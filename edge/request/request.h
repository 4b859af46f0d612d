#pragma once

#include <cstdint>
#include <string_view>

#include "edge/fill/loop_context.h"
#include "edge/peers/body_digest_sender.h"
#include "edge/request/admission/access_check.h"
#include "edge/request/admission/rate_and_overload_limiter.h"
#include "edge/request/admission/region_redirect.h"
#include "edge/request/admission/request_actions.h"
#include "edge/request/admission/rule_selector.h"
#include "edge/request/cache/cache_transaction.h"
#include "edge/request/client/requester_info.h"
#include "edge/request/peer/peer_query_handler.h"
#include "edge/request/peer/peer_request_service.h"
#include "edge/request/purge/purge_request_handler.h"
#include "edge/request/rejection.h"
#include "edge/request/request_state.h"
#include "edge/request/response/response_sender.h"
#include "edge/request/step.h"
#include "edge/telemetry/request_record.h"
#include "lib/http/endpoints/server.h"

namespace meridian::edge {

class EsiProcessor;
class RequestPool;

// Runs the steps of one request (steps.def). The steps up to the cache key fill in RequestState, and
// CacheTransaction runs the rest. A request stays on one event loop, whose pool reuses the object and its
// buffers.
class Request final : public http::ExchangeHandler, private StepRunner {
 public:
  Request(LoopContext& context, RequestPool& pool);
  ~Request();
  Request(const Request&) = delete;
  Request& operator=(const Request&) = delete;

  void begin(http::Exchange& exchange);
  // Like begin(), for a request that bypasses the cache and rate limits, and is neither logged nor counted.
  // End it by end_outside_check(), not by on_closed().
  [[gnu::cold]] void begin_outside_check(http::Exchange& exchange);
  [[gnu::cold]] void end_outside_check();
  // Like begin(), for a request that bypasses rate limits, and is neither logged nor counted. End it by
  // end_esi_fragment().
  void begin_esi_fragment(EsiFragment& fragment, std::string_view request_id);
  void end_esi_fragment();
  // Called when the purges that the request waited for have been applied, or the wait has timed out; see
  // PurgeWaitQueue.
  void on_purges_caught_up() {
    resume(Step::kSite);
    request_state_.stop_work_timer();
  }
  // Accessors for the access log and metrics.
  const RequestState& request_state() const { return request_state_; }
  const RequestOutcome& outcome() const { return outcome_; }
  const RequesterInfo& request_sender() const { return caller_; }
  RequesterInfo& request_sender() { return caller_; }
  // Prepares for the next exchange, and keeps the allocated memory.
  void reset();

 private:
  void resume(Step step) override;
  [[gnu::cold]] void abort_invalid_transition(Step to);
  using StepFunction = Step (*)(Request&);
  static constexpr StepFunction handler_for_step(Step step);
  // Runs a step that matches patterns. Its decision is void if the budget is exceeded, so all guards fail
  // closed. ResponseSender replaces a response that the step sends itself.
  template <class Run>
  Step within_budget(const Run& run) {
    const Step next = request_state_.work.run(run);
    return request_state_.work.is_exceeded() ? reject_over_budget(next) : next;
  }
  [[gnu::cold, gnu::noinline]] Step reject_over_budget(Step next);

  Step choose_site();
  Step wait_for_missing_purges();
  Step check_access();
  Step admit_and_check_cache_bypass();
  Step make_cache_key();
  Step fetch();
  Step process_esi();
  Step open_tunnel();
  Step send_error_response();

  // Implementation of http::ExchangeHandler.
  void on_request_body(std::string_view bytes, bool last, const http::FieldList& trailers) override {
    cache_.forwarder().send_request_body(bytes, last, trailers);
  }
  void on_drained() override { cache_.response_delivery().on_drained(); }
  void on_stalled(std::int64_t still_ms) override { cache_.response_delivery().on_stalled(still_ms); }
  void on_closed(bool completed) override;

  LoopContext& context_;
  RequestPool& pool_;
  Step step_ = Step::kSite;           // the step at which the request is suspended
  Step deferred_step_ = Step::kWait;  // step to run next if resume() was called re-entrantly
  bool is_running_ = false;
  bool has_waited_ = false;  // true if the request has waited for purges that the requesting edge had applied
  RequestState request_state_;
  RequestOutcome outcome_;
  Rejection rejection_;

  RequesterInfo caller_;
  RegionRedirect region_;
  RuleSelector rules_;
  RateAndOverloadLimiter limits_;
  PeerRequestService peer_service_;
  ResponseSender response_;
  ForwardAuthCheck forward_auth_;
  AccessCheck access_;
  RequestActions actions_;
  PurgeRequestHandler purge_;
  PeerQueryHandler peer_query_;
  CacheTransaction cache_;
  std::unique_ptr<EsiProcessor> esi_;  // created for the first response on a site with `esi`
  // Created on the first request from an edge that accepts digests.
  std::unique_ptr<BodyDigestSender> digest_sender_;
};

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <string_view>

#include "edge/fill/loop_context.h"
#include "edge/peers/digest_sender.h"
#include "edge/request/access_check.h"
#include "edge/request/body_outlet.h"
#include "edge/request/body_slices.h"
#include "edge/request/caller.h"
#include "edge/request/client_purge.h"
#include "edge/request/fill_finder.h"
#include "edge/request/form_choice.h"
#include "edge/request/forwarding.h"
#include "edge/request/hop_service.h"
#include "edge/request/limit_check.h"
#include "edge/request/neighbour_question.h"
#include "edge/request/region_redirect.h"
#include "edge/request/request_state.h"
#include "edge/request/response.h"
#include "edge/request/response_body.h"
#include "edge/request/rest_of_body.h"
#include "edge/request/rule_choice.h"
#include "edge/request/step.h"
#include "edge/request/stored_search.h"
#include "lib/http/server.h"

namespace meridian::edge {

class RequestPool;

// One request on its way through the edge, step by step. A step decides; its parts, which share the request's
// state, do the work. Pooled by its loop and used again with its memory; on one loop for life.
class Request final : public http::ExchangeHandler, public StepWalker {
 public:
  Request(LoopContext& context, RequestPool& pool);
  Request(const Request&) = delete;
  Request& operator=(const Request&) = delete;

  // Takes the exchange and runs the steps.
  void begin(http::Exchange& exchange);
  void walk(Step step) override;
  // Purges that it waited for are applied, or the time for that has passed; see CatchUpQueue.
  void on_caught_up() { walk(Step::kSite); }
  // For the access log and metrics.
  const RequestState& state() const { return state_; }
  const Caller& caller() const { return caller_; }
  Caller& caller() { return caller_; }
  // Forgets everything but its memory; for the pool.
  void reset();

 private:
  // Each step with its precondition.
  using StepFunction = Step (*)(Request&);
  static const StepFunction kSteps[];
  template <auto kHolds, auto kTake>
  static Step take(Request& request);
  template <auto kHolds, auto kPart, auto kTake>
  static Step take_in(Request& request);

  Step choose_site();
  Step check_access();
  Step admit();
  Step make_key();
  Step look_up();
  Step judge();
  Step deliver();
  Step send_body();
  Step finish();
  Step open_tunnel();
  Step refuse();

  // http::ExchangeHandler
  void on_request_body(std::string_view bytes, bool last, const http::FieldList& trailers) override;
  void on_drained() override;
  void on_stalled(std::int64_t still_ms) override { body_.on_stalled(still_ms); }
  void on_closed(bool completed) override;

  Step catch_up();
  bool deliver_part(Step& next);

  LoopContext& context_;
  RequestPool& pool_;
  RequestState state_;
  bool has_waited_ = false;  // for purges that the edge which asks has applied
  bool is_purged_ = false;   // a hard purge has removed the stored response

  Caller caller_;
  RegionRedirect region_;
  RuleChoice rules_;
  LimitCheck limits_;
  HopService hops_;
  AccessCheck access_;
  BodyOutlet outlet_;
  FillFinder finder_;
  StoredSearch search_;
  Response response_;
  FormChoice forms_;
  BodySlices slices_;
  Forwarding forwarding_;
  RestOfBody rest_;
  ResponseBody body_;
  ClientPurge purge_;
  NeighbourQuestion question_;
  std::unique_ptr<DigestSender> digest_sender_;  // made for the first edge that accepts digests
};

}  // namespace meridian::edge

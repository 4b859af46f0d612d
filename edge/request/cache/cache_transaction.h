#pragma once

#include <cstdint>

#include "edge/fill/fill_subscription.h"
#include "edge/request/cache/cache_lookup.h"
#include "edge/request/cache/slice_check.h"
#include "edge/request/cache/stored_response.h"
#include "edge/request/forward/fill_finder.h"
#include "edge/request/forward/forwarding.h"
#include "edge/request/forward/rest_fetcher.h"
#include "edge/request/forward/slice_fetcher.h"
#include "edge/request/response/delivery.h"
#include "edge/request/response/encoding_selector.h"

namespace meridian::edge {

// The steps of a request from the lookup to the end of the response. This class alone changes the stored
// response that the request considers; its parts see that response and the request's facts as const.
class CacheTransaction final : private FillReader {
 public:
  CacheTransaction(LoopContext& context, const RequestFacts& facts, Caller& caller, LimitCheck& limits,
                   HopService& hops, Response& response, RequestOutcome& outcome, Refusal& refusal,
                   StepRunner& runner);

  // One function for each step of steps.def.
  Step look_up();
  Step look_up_cold();
  Step look_up_part();
  Step check_freshness();
  Step fetch() { return forwarding_.start(); }
  Step await_head() {
    fill_step_ = Step::kAwaitHead;
    return forwarding_.await_head();
  }
  Step take_revalidated();
  Step check_slices() { return slice_check_.start(stored_.object); }
  Step await_slice() {
    fill_step_ = Step::kAwaitSlice;
    return slice_check_.await();
  }
  Step restart();
  Step discard();
  Step deliver();
  Step stream();
  Step encode();
  Step write_body() {
    fill_step_ = Step::kBody;
    return delivery_.write();
  }
  Step finish();

  Forwarding& forwarding() { return forwarding_; }
  Delivery& delivery() { return delivery_; }
  void reset();

 private:
  void on_fill_progress() override { runner_.resume(fill_step_); }
  bool is_body_available();
  Step on_miss();
  void record_hit();
  void drop_stored();

  LoopContext& context_;
  const RequestFacts& facts_;
  Caller& caller_;
  HopService& hops_;
  Response& response_;
  CacheOutcome& outcome_;
  Refusal& refusal_;
  StepRunner& runner_;

  StoredResponse stored_;
  bool was_purged_ = false;  // a lookup has removed a response that a hard purge matches
  // The request reads one fill at a time: first of the response, later perhaps of a slice or of the rest.
  FillSubscription fill_;
  Step fill_step_ = Step::kWait;  // progress of that fill resumes the request here

  CacheLookup lookup_;
  FillFinder finder_;
  Forwarding forwarding_;
  SliceFetcher slices_;
  SliceCheck slice_check_;
  RestFetcher rest_;
  Delivery delivery_;
  EncodingSelector encoding_;
};

}  // namespace meridian::edge

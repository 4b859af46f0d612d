#pragma once

#include <string>

#include "edge/request/admission/limit_check.h"
#include "edge/request/cache/cache_lookup.h"
#include "edge/request/client/caller.h"
#include "edge/request/forward/slice_fetcher.h"
#include "edge/request/peer/hop_service.h"
#include "edge/request/refusal.h"
#include "edge/request/request_facts.h"
#include "edge/telemetry/cache_outcome.h"

namespace meridian::edge {

// Before the head of a partly stored response is sent, makes sure that the first wanted slice is stored or
// that the origin still has the representation which the head describes.
class SliceCheck {
 public:
  SliceCheck(LoopContext& context, const RequestFacts& facts, const Caller& caller, LimitCheck& limits,
             HopService& hops, const CacheLookup& lookup, SliceFetcher& slices, FillSubscription& fill,
             CacheOutcome& outcome, Refusal& refusal)
      : context_(context),
        facts_(facts),
        caller_(caller),
        limits_(limits),
        hops_(hops),
        lookup_(lookup),
        slices_(slices),
        fill_(fill),
        outcome_(outcome),
        refusal_(refusal) {}

  // Step::kSlices
  Step start(const Ref<const Object>& object);
  // Step::kAwaitSlice
  Step await();
  void reset() { has_counted_ = false; }

 private:
  LoopContext& context_;
  const RequestFacts& facts_;
  const Caller& caller_;
  LimitCheck& limits_;
  HopService& hops_;
  const CacheLookup& lookup_;
  SliceFetcher& slices_;
  FillSubscription& fill_;
  CacheOutcome& outcome_;
  Refusal& refusal_;
  bool has_counted_ = false;
  std::string detail_;  // viewed by the outcome
};

}  // namespace meridian::edge

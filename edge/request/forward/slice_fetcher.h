#pragma once

#include <cstdint>
#include <memory>

#include "edge/body/slice_source.h"
#include "edge/request/forward/fill_finder.h"
#include "edge/request/peer/hop_service.h"
#include "edge/request/request_facts.h"

namespace meridian::edge {

// Starts and joins the fetches of slices for one request, and decides which of them are shared and stored.
class SliceFetcher final : public SliceSupplier {
 public:
  SliceFetcher(LoopContext& context, const RequestFacts& facts, const HopService& hops, FillFinder& finder,
               FillSubscription& fill)
      : context_(context), facts_(facts), hops_(hops), finder_(finder), fill_(fill) {}

  bool can_fetch(const Object& object) const override;
  SliceGrid grid(const Object& object) const override;
  bool will_store(const Object& object) const override;
  void subscribe(const Ref<const Object>& object, const Span& wanted) override;
  Span subscribed() const override { return subscribed_; }
  void leave_shared() override;
  void prefetch(const Ref<const Object>& object, const Span& slice) override;

  void reset() { unshared_offset_ = UINT64_MAX; }

 private:
  bool has_tier_for(const Object& object) const;
  bool may_share(const Object& object, const Span& slice) const;
  std::shared_ptr<Fill> find_or_start(const Ref<const Object>& object, const Span& slice, bool& joined);

  LoopContext& context_;
  const RequestFacts& facts_;
  const HopService& hops_;
  FillFinder& finder_;
  FillSubscription& fill_;
  Span subscribed_;
  std::uint64_t unshared_offset_ = UINT64_MAX;  // of the slice that is fetched for this request alone
};

}  // namespace meridian::edge

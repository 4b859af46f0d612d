#pragma once

#include <cstdint>
#include <memory>

#include "edge/body/sliced_body_source.h"
#include "edge/request/forward/request_collapser.h"
#include "edge/request/peer/peer_request_service.h"
#include "edge/request/request_state.h"

namespace meridian::edge {

// Starts and joins the fetches of slices for one request, and decides which of them are shared and stored.
class SliceFetcher final : public SliceSupplier {
 public:
  SliceFetcher(LoopContext& context, const RequestState& request_state,
               const PeerRequestService& peer_service, RequestCollapser& collapser, FillSubscription& fill)
      : context_(context),
        request_state_(request_state),
        peer_service_(peer_service),
        collapser_(collapser),
        fill_(fill) {}

  bool can_fetch_missing_slices(const Object& object) const override;
  SliceGrid slice_grid(const Object& object) const override;
  bool will_cache_fetched_slices(const Object& object) const override;
  void subscribe_to_fetch(const Ref<const Object>& object, const ByteSpan& wanted) override;
  ByteSpan subscribed_range() const override { return subscribed_; }
  void unsubscribe_from_shared_fetch() override;
  void prefetch(const Ref<const Object>& object, const ByteSpan& slice) override;

  void reset() { unshared_offset_ = UINT64_MAX; }

 private:
  bool can_store_slices(const Object& object) const;
  bool may_share_slice_fetch(const Object& object, const ByteSpan& slice) const;
  std::shared_ptr<Fill> join_or_start_slice_fetch(const Ref<const Object>& object, const ByteSpan& slice,
                                                  bool& joined);

  LoopContext& context_;
  const RequestState& request_state_;
  const PeerRequestService& peer_service_;
  RequestCollapser& collapser_;
  FillSubscription& fill_;
  ByteSpan subscribed_;
  std::uint64_t unshared_offset_ = UINT64_MAX;  // offset of the slice that is fetched for this request only
};

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "edge/fill/fill_board.h"
#include "edge/request/body_outlet.h"
#include "edge/request/caller.h"
#include "edge/request/fill_finder.h"
#include "edge/request/fill_seat.h"
#include "edge/request/hop_service.h"
#include "edge/request/limit_check.h"
#include "edge/request/request_state.h"
#include "edge/store/slice_plan.h"

namespace meridian::edge {

// Sends a stored body of which some slices are missing. Stored slices come from RAM and SSD. Missing ones are
// fetched in the order in which the client reads them, at most one slice ahead.
class BodySlices final : public FillReader {
 public:
  BodySlices(LoopContext& context, RequestState& state, Caller& caller, LimitCheck& limit_check,
             HopService& hops, FillFinder& finder, BodyOutlet& outlet, StepWalker& walker);

  // Whether the missing parts of the request's object, which has a detached body, can be fetched by slices.
  bool can_fill() const;
  // Before the head goes out: kDeliver once it is known that the origin still has the representation that the
  // head describes, or that the first slice is held.
  Step prepare();
  bool is_prepared() const { return is_prepared_; }
  // Repeats the lookup, because the object no longer exists.
  Step restart();

  // --- while the body is sent
  enum class Place : std::uint8_t { kSent, kOnDisk, kFetching };
  // Sends what RAM holds at this byte of the body. Otherwise says where the byte comes from; kFetching: a
  // fetch runs.
  Place send_held(std::uint64_t next);
  bool is_fetching() const { return seat_.is_taken(); }
  // Sends the received part of the slice that is being fetched. False: the body waits for the client or the
  // origin, or the response is cut. True: continue with the next part.
  bool send_fetched();
  // For a stalled client: leaves the fetch of a slice that will be in the store afterwards. Returns false if
  // the slice would not be available from elsewhere.
  bool leave_kept();
  // Fetches the chunk with this byte again, because the disk has lost it. Returns false if that is
  // impossible.
  bool replace_lost(std::uint64_t at);
  // The fetch that the response came from has broken off. Where the store holds a part of the very same
  // representation, the response continues from that part, and `fill` is left. Returns false otherwise.
  bool take_over(FillSeat& fill);

  void leave() { seat_.leave(); }
  void reset();

 private:
  // FillReader
  void on_fill_progress() override;

  SliceGrid grid() const;
  bool keeps_slices() const;
  bool keeps_answer() const;
  bool shares(const Span& slice) const;
  void join(const Span& wanted);
  std::shared_ptr<Fill> fill_of(const Span& slice, bool& joined);
  bool has_joined_too_late(const Fill::View& view) const;
  void fetch_alone();
  Step settle();
  void forget();
  bool cut();
  void look_ahead(const Span& slice);

  LoopContext& context_;
  RequestState& state_;
  Caller& caller_;
  LimitCheck& limits_;
  HopService& hops_;
  FillFinder& finder_;
  BodyOutlet& outlet_;
  StepWalker& walker_;
  FillSeat seat_;  // at the fetch of slice_
  Span slice_;
  bool is_prepared_ = false;
  std::uint64_t alone_at_ = UINT64_MAX;  // the slice that is fetched for this request only
  std::uint64_t ahead_of_ = UINT64_MAX;  // the slice behind which it has looked ahead
  std::uint64_t lost_at_ = UINT64_MAX;   // a chunk that the disk did not have after all
  std::string detail_;                   // of Cache-Status
};

}  // namespace meridian::edge

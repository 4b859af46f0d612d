#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "edge/fill/loop_context.h"
#include "edge/request/body_outlet.h"
#include "edge/request/body_slices.h"
#include "edge/request/caller.h"
#include "edge/request/fill_finder.h"
#include "edge/request/fill_seat.h"
#include "edge/request/request_state.h"
#include "edge/request/stored_search.h"
#include "lib/base/hash.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// The rest of a response whose source this client had to leave: a shared fetch for which it was too slow, or
// a body that was held for it alone while it was stalled. When the client continues, the rest comes from the
// store; else from a fetch that such clients share, by a range, or, where the origin sends the whole again,
// by skipping what the client has. The rest is sent only if it belongs to the same body.
class RestOfBody {
 public:
  // `seat`: at the fill that the response comes from.
  RestOfBody(LoopContext& context, RequestState& state, Caller& caller, FillFinder& finder,
             StoredSearch& search, BodySlices& slices, FillSeat& seat, BodyOutlet& outlet,
             StepWalker& walker);

  // --- before the source is left. False: nothing would tell whether a rest belongs to what was sent
  bool remember_fill();
  // `sent`: how much of the object's body has gone out, at most.
  bool remember(const Object& object, std::uint64_t sent);
  // Whether the body of a stored object is the one that was remembered.
  bool is_body_of(const Object& object) const;
  // Call this when the source is left and the outlet's plan has the missing ranges. The plan refers to the
  // whole body from now on.
  void begin();

  bool is_needed() const { return phase_ != Phase::kNone; }
  enum class Phase : std::uint8_t {
    kNone,     // or the request's object has it
    kDue,      // to be looked for when the client takes more
    kLooking,  // a cold tier is asked
    kAsked,    // no head yet
    kHere,     // the seat's fill brings it
    kLost,     // the origin has another body now, or cannot be asked
  };
  // Looks for the rest once the outlet has room, and checks what arrives.
  Phase settle();

  // --- once a fill brings it
  // Where in the body the seat's fill begins.
  std::uint64_t base() const { return base_; }
  // Compares it with what was remembered; to be asked for each piece, in order. False: it is another body.
  bool is_same(const Slice& piece, std::uint64_t offset);
  void reset();

 private:
  bool remember_head(int status, std::string_view lines, std::optional<std::uint64_t> length);
  Phase look();
  bool take_object();
  Phase ask();
  Phase judge();
  bool waits_for_origin();
  bool may_share();

  LoopContext& context_;
  RequestState& state_;
  Caller& caller_;
  FillFinder& finder_;
  StoredSearch& search_;
  BodySlices& slices_;
  FillSeat& seat_;
  BodyOutlet& outlet_;
  Phase phase_ = Phase::kNone;
  // Data of the response that the client has got:
  std::string sent_;  // the header fields
  int status_ = 0;    // 200 where it was a part
  std::string validator_;
  std::optional<std::uint64_t> length_;  // of the whole body
  std::uint64_t part_begin_ = 0;         // where the source began in it
  std::optional<std::uint64_t> digest_;  // without a validator: of so many bytes from the beginning
  std::uint64_t digest_end_ = 0;
  std::optional<RunningHash> hash_;  // of the same bytes as they come again
  std::uint64_t base_ = 0;
  bool is_alone_ = false;              // no other client could share the fetch
  Timer again_;                        // runs until the origin is asked once more
  std::int64_t patience_ends_ms_ = 0;  // 0: it has not been asked yet
};

}  // namespace meridian::edge

#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "edge/fill/lag_room.h"
#include "edge/fill/loop_context.h"
#include "edge/request/body_outlet.h"
#include "edge/request/body_slices.h"
#include "edge/request/fill_seat.h"
#include "edge/request/request_state.h"
#include "edge/request/rest_of_body.h"
#include "edge/store/store.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Sends a response's body to the client, wherever the body comes from: a stored object in
// RAM or on SSD, its slices, or a running fill. Each pump() continues where the last one
// stopped.
class ResponseBody {
 public:
  // `fill`: the fill that the response comes from, where it is taken. `rest`: supplies the remainder if this
  // request has to leave the body's source.
  ResponseBody(LoopContext& context, RequestState& state, BodyOutlet& outlet, FillSeat& fill,
               RestOfBody& rest, BodySlices& slices, StepWalker& walker);

  enum class Progress : std::uint8_t {
    kAll,      // the whole body is queued
    kWaiting,  // for the client, the disk or an origin; continues with kBody
    kGone,     // the rest cannot be had: the connection is cut
  };
  // Sends the available data, as far as the client accepts it.
  Progress pump();
  // The client has taken what was queued.
  void on_drained() { is_resting_ = false; }
  // The client has read nothing for `still_ms`: memory that is held for it alone goes to others.
  void on_stalled(std::int64_t still_ms);
  // The block of trailer fields of a complete fill.
  const std::string& trailers() const { return trailers_; }
  void reset();

 private:
  bool send_source() {
    return rest_.is_needed() ? send_rest() : fill_.is_taken() ? send_fill() : send_object();
  }
  bool send_encoded(BodyEncoder& encoder);
  bool send_object();
  bool send_detached();
  bool send_fill();
  bool leave_fill();
  bool send_rest();
  bool lose_rest();
  bool send_backing();
  bool send_chunk();
  void read_chunk(const SsdLarge& large, std::uint64_t chunk);
  void take_chunk(Slice bytes);
  bool has_gone_out(std::size_t most_bytes);
  void stop_reading();
  bool may_read() const { return !is_reading_ && !outlet_.is_cut(); }

  // --- for a stalled client (stalled_body.cc)
  void note_framing();
  bool turn_into_object();
  void let_go_of_fill(bool for_long);
  void let_go_of_object(std::int64_t still_ms);
  bool may_let_go_of(const Object& object, std::int64_t still_ms);
  std::uint64_t take_back();

  LoopContext& context_;
  RequestState& state_;
  BodyOutlet& outlet_;
  FillSeat& fill_;
  RestOfBody& rest_;
  BodySlices& slices_;
  StepWalker& walker_;
  std::size_t piece_ = 0;     // next piece of the object
  std::uint64_t offset_ = 0;  // of that piece, or of the chunk that is read
  SsdRead read_;              // a chunk of a detached body
  Slice chunk_;               // the rest of a piece that goes out in small parts
  std::uint64_t chunk_at_ = 0;
  bool is_chunked_ = false;  // the response is, and its first source has been left
  bool is_reading_ = false;
  bool is_asking_ = false;       // inside the call that asks for it
  bool is_resting_ = false;      // the stalled client was detached, and has read nothing since
  std::optional<LagRoom> room_;  // for an object that is nowhere else any more
  std::string trailers_;
};

}  // namespace meridian::edge

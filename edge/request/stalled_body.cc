#include <algorithm>
#include <utility>

#include "edge/request/response_body.h"
#include "edge/store/stored_head.h"
#include "edge/store/stored_object.h"

// What a client that takes nothing gives back, so that others have the memory. What it does not take now is
// had again later: read from where it is stored, or fetched.
namespace meridian::edge {
namespace {

// What it keeps of a body that is read again. TLS may have begun to send a record of it.
constexpr std::size_t kKeptBytes = std::size_t{32} << 10U;
// Up to this a body, or the end of one, is kept as a whole.
constexpr std::size_t kSmallBytes = std::size_t{64} << 10U;
// What might have to be fetched again is only let go of after so long.
constexpr std::int64_t kLongMs = 8000;
// A response that is fresh for so long will hardly have changed when the client goes on.
constexpr std::int64_t kLastingS = 60;

// What a fetch has brought that is over.
Ref<const Object> object_of(Fill& fill, std::string_view key, std::string_view via_name) {
  const FillHead& head = fill.head();
  ObjectMeta meta = head.meta;
  const std::string packed = pack_head(head.block, head.own, via_name, meta);
  const Ref<const RefCounted> backing = fill.backing();
  if (!backing) return Object::make_large(key, meta, packed, fill.take_body());
  SsdLarge large = static_cast<const DetachedBody&>(*backing).large();
  const std::uint64_t length = fill.produced_bytes();
  large.length = length;
  return Object::make_detached(key, meta, packed, length,
                               DetachedBody::of(std::make_shared<const SsdLarge>(std::move(large))));
}

// Counts an object that RAM has let go of against the memory for slow clients. False: that memory is used up.
bool hold_in(std::optional<LagRoom>& room, const Object& object, LoopContext& context,
             const RequestState& state) {
  if (!room) {
    room.emplace(context.fill_bytes(), state.view->table->config().cache.fill_bytes / LagRoom::kShare);
    room->hold(object.body_size());
  }
  return !room->is_used_up();
}

}  // namespace

void ResponseBody::on_stalled(std::int64_t still_ms) {
  // A fetch that was running when the client was let go of may be over by now.
  if (!state_.is_responding || outlet_.is_cut() || (is_resting_ && !fill_.is_taken())) return;
  if (outlet_.encoder() != nullptr && outlet_.encoder()->is_closed()) return;
  if (slices_.is_fetching() && !slices_.leave_kept()) return;
  const bool is_turned = turn_into_object();
  if (is_resting_ && !is_turned) return;
  if (fill_.is_taken())
    let_go_of_fill(still_ms >= kLongMs);
  else if (state_.object)
    let_go_of_object(still_ms);
  if (!is_turned || !state_.object) return;
  // It goes on with that.
  outlet_.plan().stand_at(offset_, state_.object->body_size());
  piece_ = 0;
  offset_ = 0;
}

// By the first source, whatever brings the rest.
void ResponseBody::note_framing() {
  if (!rest_.is_needed()) is_chunked_ = !fill_.fill().head().length || outlet_.encoder() != nullptr;
}

// Of a fetch that is over, only those hold memory who still read it; what is stored takes its place.
bool ResponseBody::turn_into_object() {
  if (!fill_.is_taken() || rest_.is_needed()) return false;
  Fill& fill = fill_.fill();
  if (fill_.view().body != Fill::Body::kWhole || !(fill.is_kept_whole() || fill.backing())) return false;
  const std::string& variant = fill.head().variant;
  Ref<const Object> object = object_of(fill, variant.empty() ? state_.key.entry() : variant, context_.name());
  if (!object) return false;
  note_framing();
  trailers_ = fill.head().trailer_block;
  offset_ = fill_.offset();
  // It had no end before the length was known.
  BodyPlan& plan = outlet_.plan();
  if (!plan.everything() && plan.end() == UINT64_MAX) plan.all();
  stop_reading();
  fill_.leave();
  state_.object = std::move(object);
  return true;
}

// Takes back what waits, but for a little, which is copied. The plan, which is one of ranges, has it again.
std::uint64_t ResponseBody::take_back() {
  // Compressed bytes cannot be made again.
  const std::size_t waiting = outlet_.encoder() != nullptr ? 0 : outlet_.waiting_bytes();
  BodyPlan& plan = outlet_.plan();
  context_.sheet().add(stats::kStalled);
  is_resting_ = true;
  const std::size_t taken = state_.exchange->take_back(
      static_cast<std::size_t>(plan.repeatable(waiting - std::min(waiting, kKeptBytes))));
  plan.repeat(taken);
  return taken;
}

// One that is running is shared, and holds what it needs for others or for its own sake.
void ResponseBody::let_go_of_fill(bool for_long) {
  BodyPlan& plan = outlet_.plan();
  const std::uint64_t length = fill_.fill().head().length.value_or(UINT64_MAX);
  if (fill_.fill().backing()) {
    // A read that waits for memory would wait for what this client holds.
    stop_reading();
    plan.stand_at(fill_.offset(), length);
    take_back();
    fill_.go_back(fill_.offset() - std::min(fill_.offset(), plan.next_offset()));
    return;
  }
  if (!fill_.leave_still(for_long)) return;
  note_framing();
  if (!rest_.remember_fill()) return;
  plan.stand_at(fill_.offset(), length);
  take_back();
  context_.sheet().add(stats::kLeftBehind);
  fill_.leave();
  rest_.begin();
}

void ResponseBody::let_go_of_object(std::int64_t still_ms) {
  const Object& object = *state_.object;
  BodyPlan& plan = outlet_.plan();
  const std::uint64_t next = plan.everything() ? offset_
                             : plan.done()     ? object.body_size()
                                               : plan.next_offset();
  if (object.detached_body() != nullptr) {
    stop_reading();
    plan.stand_at(next, object.body_size());
    take_back();
    return;
  }
  if (object.body_size() <= kSmallBytes || context_.store().holds(object)) return;
  if (state_.is_finished && outlet_.waiting_bytes() <= kSmallBytes) {
    // What waits is little: copied, it needs no source any more.
    context_.sheet().add(stats::kStalled);
    is_resting_ = true;
    state_.exchange->take_back(0);
    return state_.forget_object();
  }
  if (state_.sends_form) {
    // The origin does not have the rest of a form.
    if (!hold_in(room_, object, context_, state_))
      outlet_.cut("the client stopped reading, and there was no memory to hold its response");
    return;
  }
  if (!rest_.remember(object, next) || !may_let_go_of(object, still_ms)) return;
  plan.stand_at(next, object.body_size());
  const std::uint64_t taken = take_back();
  state_.is_finished = state_.is_finished && taken == 0;
  stop_reading();
  state_.forget_object();
  room_.reset();
  if (!state_.is_finished) rest_.begin();
}

// Whether the rest of an object that RAM does not hold any more can be had when the client goes on. One that
// has changed since is nowhere else: it is held while there is room.
bool ResponseBody::may_let_go_of(const Object& object, std::int64_t still_ms) {
  Store& store = context_.store();
  const std::uint64_t hash = object.key_hash();
  if (const Ref<const Object> now = store.find(hash, object.key()))
    return rest_.is_body_of(*now) || !hold_in(room_, object, context_, state_);
  const bool is_lasting = times_of(object.meta()).ttl_at(context_.now_s()) >= kLastingS;
  return still_ms >= kLongMs || (is_lasting && store.may_recall(hash));
}

}  // namespace meridian::edge

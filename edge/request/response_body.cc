#include "edge/request/response_body.h"

#include <algorithm>
#include <array>
#include <utility>

#include "edge/forms/digest_fields.h"

namespace meridian::edge {
namespace {

constexpr std::size_t kPiecesAtOnce = 4;
// What is queued of a stored object is only pointed to, so much of it may stand ready: the kernel takes it in
// few calls.
constexpr std::size_t kObjectAheadBytes = std::size_t{1} << 20U;
// What may wait for the client of a body that is read from the disk; then the disk is left alone.
constexpr std::size_t kDiskAheadBytes = std::size_t{256} << 10U;
// A response from a fill ends when no more than this waits: what does can be copied for a client that takes
// nothing.
constexpr std::size_t kLastBytes = std::size_t{64} << 10U;

std::string without_digests(std::string_view trailers) {
  http::FieldList fields;
  http::parse_block(trailers, fields);
  std::string others;
  for (const http::Field& field : fields) {
    if (!is_digest_field(field)) http::append_field(others, field.name, field.value);
  }
  return others;
}

}  // namespace

ResponseBody::ResponseBody(LoopContext& context, RequestState& state, BodyOutlet& outlet, FillSeat& fill,
                           RestOfBody& rest, BodySlices& slices, StepWalker& walker)
    : context_(context),
      state_(state),
      outlet_(outlet),
      fill_(fill),
      rest_(rest),
      slices_(slices),
      walker_(walker) {}

ResponseBody::Progress ResponseBody::pump() {
  if (outlet_.is_cut()) return Progress::kGone;
  if (is_resting_) return Progress::kWaiting;
  if (outlet_.encoder() != nullptr ? send_encoded(*outlet_.encoder()) : send_source()) return Progress::kAll;
  return outlet_.is_cut() ? Progress::kGone : Progress::kWaiting;
}

// True: all of the body is queued.
bool ResponseBody::send_encoded(BodyEncoder& encoder) {
  if (!encoder.is_closed() && send_source()) {
    encoder.close();
    if (!trailers_.empty()) trailers_ = without_digests(trailers_);
  }
  if (outlet_.is_cut()) return false;
  const BodyEncoder::Progress progress = encoder.go_on();
  if (progress == BodyEncoder::Progress::kFailed) outlet_.cut("there was no memory to compress the body");
  return progress == BodyEncoder::Progress::kAll;
}

// True: all of the object is queued.
bool ResponseBody::send_object() {
  const Object& object = *state_.object;
  if (object.detached_body() != nullptr) return send_detached();
  while (piece_ < object.piece_count()) {
    if (outlet_.waiting_bytes() > kObjectAheadBytes || (is_chunked_ && !send_chunk())) return false;
    Slice piece = object.piece(piece_++);
    const std::uint64_t offset = std::exchange(offset_, offset_ + piece.size);
    if (is_chunked_) {
      chunk_ = std::move(piece);
      chunk_at_ = offset;
      continue;
    }
    outlet_.send(std::move(piece), offset);
    if (outlet_.has_enough()) return true;
    if (outlet_.plan().must_rewind(offset_)) {
      piece_ = 0;
      offset_ = 0;
    }
  }
  return !is_chunked_ || send_chunk();
}

// A response in chunks gets small ones, and few at a time, as they cannot be taken back. True: all that was
// left of the piece is queued.
bool ResponseBody::send_chunk() {
  while (chunk_.size > 0) {
    if (!outlet_.has_room(BodyOutlet::kChunkedBytes)) return false;
    const std::size_t size = std::min(chunk_.size, BodyOutlet::kChunkedBytes);
    outlet_.send(chunk_.sub(0, size), chunk_at_);
    chunk_ = chunk_.sub(size, chunk_.size - size);
    chunk_at_ += size;
  }
  chunk_ = {};
  return true;
}

// Chunk by chunk, as the client takes them, and only those that are asked for. True: all is queued.
bool ResponseBody::send_detached() {
  const SsdLarge& large = Store::large_of(*state_.object);
  BodyPlan& plan = outlet_.plan();
  if (state_.is_partly_held && plan.everything()) plan.range(0, state_.object->body_size());
  while (may_read()) {
    if (slices_.is_fetching()) {
      if (!slices_.send_fetched()) return false;
      continue;
    }
    if (!send_chunk()) return false;
    const std::uint64_t next = plan.everything() ? offset_ : plan.next_offset();
    if (plan.everything() ? next >= large.length : plan.done()) return has_gone_out(0);
    if (outlet_.waiting_bytes() > kDiskAheadBytes) return false;
    if (!state_.is_partly_held || slices_.send_held(next) == BodySlices::Place::kOnDisk)
      read_chunk(large, next / large.chunk_bytes);
  }
  return false;
}

// True: all of it is queued.
bool ResponseBody::send_fill() {
  const FillHead& head = fill_.fill().head();
  const bool is_chunked = head.stored && !head.length;
  const std::size_t most_waiting = !head.stored  ? BodyOutlet::kOwnBytes
                                   : head.length ? BodyOutlet::kSharedBytes
                                                 : BodyOutlet::kChunkedBytes;
  // Each piece that is queued for one client alone may hold a block of its own.
  const bool is_own_and_long = !head.stored && head.length.value_or(UINT64_MAX) > kLastBytes;
  // What is shared by few slow clients will be held for one of them in the end.
  const std::size_t most_pieces = is_own_and_long || is_chunked || rest_.is_needed() ? 1 : kPiecesAtOnce;
  const bool ends_at_once = !head.stored || !head.length;
  std::array<Slice, kPiecesAtOnce> pieces;
  for (;;) {
    if (outlet_.has_enough()) return ends_at_once || has_gone_out(kLastBytes);
    const bool has_room = outlet_.has_room(most_waiting);
    std::uint64_t offset = rest_.base() + fill_.offset();
    Fill::View view;
    const std::size_t count = fill_.read(pieces.data(), has_room ? most_pieces : 0, view);
    if (!has_room && (view.fell_behind || view.body == Fill::Body::kFlowing)) return false;
    if (view.fell_behind) {
      if (!send_backing()) return false;
      continue;
    }
    for (std::size_t i = 0; i < count; ++i) {
      const std::size_t size = pieces[i].size;
      if (rest_.is_needed() && !rest_.is_same(pieces[i], offset)) return lose_rest();
      outlet_.send(std::move(pieces[i]), offset);
      offset += size;
      if (outlet_.has_enough()) return ends_at_once || has_gone_out(kLastBytes);
    }
    if (rest_.is_needed() && outlet_.plan().must_rewind(offset)) {
      fill_.leave();
      rest_.begin();
      return send_rest();
    }
    if (count == most_pieces && view.body != Fill::Body::kWhole) continue;
    if (view.body == Fill::Body::kWhole) {
      trailers_ = head.trailer_block;
      return ends_at_once || has_gone_out(kLastBytes);
    }
    if (view.body == Fill::Body::kFlowing) return false;
    if (view.is_left && leave_fill()) return send_rest();
    if (!rest_.is_needed() && slices_.take_over(fill_)) {
      stop_reading();
      return send_object();
    }
    outlet_.cut(view.is_left ? "the client was too slow for a shared fetch, and the edge cannot identify the "
                               "response to fetch the rest"
                             : fill_.fill().error().context);
    fill_.leave();
    return false;
  }
}

// The fill has gone on without this client.
bool ResponseBody::leave_fill() {
  note_framing();
  if (!rest_.remember_fill()) return false;
  outlet_.plan().stand_at(fill_.offset(), fill_.fill().head().length.value_or(UINT64_MAX));
  context_.sheet().add(stats::kLeftBehind);
  stop_reading();
  fill_.leave();
  rest_.begin();
  return true;
}

bool ResponseBody::send_rest() {
  const RestOfBody::Phase phase = rest_.settle();
  if (phase == RestOfBody::Phase::kLost) return lose_rest();
  if (phase == RestOfBody::Phase::kHere) return send_fill();
  if (phase != RestOfBody::Phase::kNone) return false;
  piece_ = 0;
  offset_ = 0;
  return send_object();
}

bool ResponseBody::lose_rest() {
  const std::string why = fill_.view().verdict == Fill::Verdict::kFailed
                              ? fill_.fill().error().context
                              : "the origin's second response does not match the first";
  outlet_.cut("the client was too slow for a shared fetch, and the rest could not be fetched: " + why);
  fill_.leave();
  return false;
}

// Of a fill that has gone on: what it has let go of is on SSD already. False: a chunk is waited for, or lost.
bool ResponseBody::send_backing() {
  if (!may_read()) return false;
  const Ref<const RefCounted> backing = fill_.fill().backing();
  if (!backing) return false;
  // The reader may have continued from memory since this chunk was read.
  if (chunk_at_ != fill_.offset()) chunk_ = {};
  if (chunk_.size > 0) {
    const bool is_all = send_chunk();
    fill_.skip(chunk_at_ - fill_.offset());
    return is_all;
  }
  const SsdLarge& large = static_cast<const DetachedBody&>(*backing).large();
  const BodyPlan& plan = outlet_.plan();
  if (!plan.everything() && plan.next_offset() > fill_.offset()) {
    // What is wanted may be in memory still, or yet to come.
    fill_.skip(plan.next_offset() - fill_.offset());
    return true;
  }
  read_chunk(large, fill_.offset() / large.chunk_bytes);
  return may_read();
}

void ResponseBody::read_chunk(const SsdLarge& large, std::uint64_t chunk) {
  offset_ = chunk * large.chunk_bytes;
  is_reading_ = true;
  is_asking_ = true;
  // A chunk that still waits to be written comes at once, inside the call.
  SsdRead read = context_.store().read_body(large, chunk, [this](Slice bytes) {
    if (outlet_.is_cut()) return;
    const bool at_once = is_asking_;
    take_chunk(std::move(bytes));
    if (!at_once && state_.has_head()) walker_.walk(Step::kBody);
  });
  is_asking_ = false;
  if (is_reading_) read_ = std::move(read);
}

void ResponseBody::take_chunk(Slice bytes) {
  is_reading_ = false;
  if (bytes.data == nullptr) {
    if (!fill_.is_taken() && slices_.replace_lost(offset_)) return;
    // A disk that is too busy has lost nothing. It is this very chunk that is asked about: of a large body
    // has_body() looks at some only, and whoever comes next would be cut here too.
    if (!fill_.is_taken() && !context_.store().has_chunk_at(*state_.object, offset_))
      context_.store().remove_if(*state_.object);
    return outlet_.cut("a part of the body could not be read from the disk");
  }
  std::uint64_t offset = offset_;
  offset_ += bytes.size;
  if (fill_.is_taken()) {
    const std::uint64_t skip = std::min<std::uint64_t>(fill_.offset() - offset, bytes.size);
    bytes = bytes.sub(skip, bytes.size - skip);
    offset += skip;
    if (fill_.fill().head().length) fill_.skip(bytes.size);
  }
  if (fill_.is_taken() ? !fill_.fill().head().length : is_chunked_) {
    chunk_ = std::move(bytes);
    chunk_at_ = offset;
    return;
  }
  outlet_.send_lent(std::move(bytes), offset);
}

// Whether no more than `most_bytes` wait. A response that is finished has no source any more.
bool ResponseBody::has_gone_out(std::size_t most_bytes) {
  if (outlet_.waiting_bytes() <= most_bytes) return true;
  state_.exchange->wait_for_room(most_bytes);
  return false;
}

void ResponseBody::stop_reading() {
  read_ = {};
  chunk_ = {};
  is_reading_ = false;
}

void ResponseBody::reset() {
  piece_ = 0;
  offset_ = 0;
  stop_reading();
  room_.reset();
  is_resting_ = is_chunked_ = false;
  trailers_.clear();
}

}  // namespace meridian::edge

#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "edge/request/body_encoder.h"
#include "edge/request/body_plan.h"
#include "edge/request/request_state.h"

namespace meridian::edge {

// Sends a response's body to the client: of each piece, the bytes that the BodyPlan selects, through an
// encoder if there is one.
class BodyOutlet {
 public:
  explicit BodyOutlet(RequestState& state) : state_(state) {}

  BodyPlan& plan() { return plan_; }
  const BodyPlan& plan() const { return plan_; }
  void encode_by(std::unique_ptr<BodyEncoder> encoder) { encoder_ = std::move(encoder); }
  // nullptr: bytes go out as they are.
  BodyEncoder* encoder() const { return encoder_.get(); }
  // `offset`: of the piece in the body that the plan refers to.
  void send(Slice piece, std::uint64_t offset) {
    if (plan_.everything()) return emit(std::move(piece));
    plan_.take(piece, offset, [this](Slice bytes) { emit(std::move(bytes)); });
  }
  // The same for memory that others wait for: a small part of it is copied.
  void send_lent(Slice piece, std::uint64_t offset) {
    const std::size_t small_bytes = piece.size / 4;
    if (plan_.everything()) return emit(std::move(piece));
    plan_.take(piece, offset, [&](const Slice& bytes) {
      emit(bytes.size <= small_bytes ? Slice::copy_of(bytes.view()) : Slice(bytes));
    });
  }
  // Whether all requested ranges have been sent.
  bool has_enough() const { return !plan_.everything() && plan_.done(); }
  // Queued, and not yet taken by the kernel.
  std::size_t waiting_bytes() const { return state_.exchange->queued_bytes(); }
  // The most bytes that may be queued of a shared body.
  static constexpr std::size_t kSharedBytes = http::Exchange::kHighWater;
  // The same for a chunked body, which cannot be taken back.
  static constexpr std::size_t kChunkedBytes = 16 * 1024;
  // The same limit for a body that is held for this client alone.
  static constexpr std::size_t kOwnBytes = 4 * 1024;
  // Whether more may be queued, as no more than `most_bytes` wait. False: the body goes on with Step::kBody
  // once there is room.
  bool has_room(std::size_t most_bytes) {
    if (encoder_ && encoder_->is_full()) return false;
    if (waiting_bytes() <= most_bytes) return true;
    if (most_bytes < kSharedBytes) state_.exchange->wait_for_room(most_bytes);
    return false;
  }
  // Cuts the connection: the only way to tell the client that the announced body will not come.
  void cut(std::string why) {
    state_.outcome.error = std::move(why);
    is_cut_ = true;
    state_.exchange->abort();
  }
  bool is_cut() const { return is_cut_; }
  void reset() {
    plan_.all();
    is_cut_ = false;
    encoder_.reset();
  }

 private:
  void emit(Slice&& bytes) {
    encoder_ ? encoder_->add(std::move(bytes)) : state_.exchange->send_body(std::move(bytes));
  }

  RequestState& state_;
  BodyPlan plan_;
  std::unique_ptr<BodyEncoder> encoder_;
  bool is_cut_ = false;
};

}  // namespace meridian::edge

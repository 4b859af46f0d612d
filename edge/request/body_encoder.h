#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "edge/fill/loop_context.h"
#include "edge/fill/streamed_form.h"
#include "edge/request/request_state.h"

namespace meridian::edge {

// Sends the body of one response in a streamed form. At the end of a turn of the loop all received bytes are
// compressed and flushed, so nothing that the origin has sent is held back.
class BodyEncoder {
 public:
  // The most plain bytes of one piece. The pieces of other responses wait a millisecond or two for it.
  static constexpr std::size_t kPieceBytes = std::size_t{32} << 10U;

  BodyEncoder(LoopContext& context, RequestState& state, StepWalker& walker,
              std::shared_ptr<StreamedForm> form)
      : context_(context), state_(state), walker_(walker), form_(std::move(form)) {}
  BodyEncoder(const BodyEncoder&) = delete;
  BodyEncoder& operator=(const BodyEncoder&) = delete;

  void add(Slice plain);
  // No more should be added until the body goes on with Step::kBody.
  bool is_full() const { return added_bytes_ >= sent_plain_bytes_ + kPieceBytes; }
  // All of the body has been added.
  void close() { is_closed_ = true; }
  bool is_closed() const { return is_closed_; }

  enum class Progress : std::uint8_t { kAll, kWaiting, kFailed };
  // Arranges the next step, after which the body goes on with Step::kBody.
  Progress go_on();

 private:
  std::function<void()> next_step();
  void step();
  void order_piece();
  void send(StreamedForm::Piece piece);
  void drop_sent();

  LoopContext& context_;
  RequestState& state_;
  StepWalker& walker_;
  const std::shared_ptr<StreamedForm> form_;
  const std::shared_ptr<bool> here_ = std::make_shared<bool>(true);
  std::vector<Slice> waiting_;  // the plain bytes behind those that were sent
  std::uint64_t added_bytes_ = 0;
  std::uint64_t dropped_bytes_ = 0;     // of these: no longer in `waiting_`
  std::uint64_t sent_plain_bytes_ = 0;  // more than were added, where another request was ahead
  std::uint64_t sent_coded_bytes_ = 0;
  std::size_t sent_pieces_ = 0;
  Progress progress_ = Progress::kWaiting;
  bool is_closed_ = false;
  bool is_step_due_ = false;
};

}  // namespace meridian::edge

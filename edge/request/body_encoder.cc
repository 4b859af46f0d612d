#include "edge/request/body_encoder.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {
namespace {

// The next piece is made when no more than this waits for the client.
constexpr std::size_t kCodedAheadBytes = std::size_t{16} << 10U;

}  // namespace

void BodyEncoder::add(Slice plain) {
  if (plain.size == 0) return;
  added_bytes_ += plain.size;
  waiting_.push_back(std::move(plain));
  drop_sent();
}

BodyEncoder::Progress BodyEncoder::go_on() {
  // The trailers come with the request's own end of the body.
  if (progress_ == Progress::kAll && !is_closed_) return Progress::kWaiting;
  const bool has_work = form_->has(sent_pieces_) || !waiting_.empty() || is_closed_;
  if (progress_ != Progress::kWaiting || is_step_due_ || !has_work) return progress_;
  if (state_.exchange->queued_bytes() > kCodedAheadBytes)
    state_.exchange->wait_for_room(kCodedAheadBytes);
  else
    context_.loop().at_end_of_turn(next_step());
  return progress_;
}

std::function<void()> BodyEncoder::next_step() {
  is_step_due_ = true;
  return [this, here = std::weak_ptr<bool>(here_)] {
    if (!here.expired()) step();
  };
}

void BodyEncoder::step() {
  is_step_due_ = false;
  // A response that was cut takes no more bytes.
  if (!state_.outcome.error.empty()) return;
  if (!form_->has(sent_pieces_)) {
    if (!form_->is_making()) order_piece();
    return form_->await(next_step());
  }
  send(form_->take(sent_pieces_++));
  walker_.walk(Step::kBody);
}

void BodyEncoder::order_piece() {
  const std::uint64_t waiting_bytes = added_bytes_ - dropped_bytes_;
  std::string plain;
  plain.reserve(std::min<std::uint64_t>(waiting_bytes, kPieceBytes));
  for (const Slice& part : waiting_) plain.append(part.view().substr(0, kPieceBytes - plain.size()));
  form_->make(std::move(plain), is_closed_ && waiting_bytes <= kPieceBytes);
}

void BodyEncoder::send(StreamedForm::Piece piece) {
  if (!piece.coded) {
    progress_ = Progress::kFailed;
    return;
  }
  sent_plain_bytes_ += piece.plain_bytes;
  sent_coded_bytes_ += piece.coded->size;
  drop_sent();
  if (piece.coded->size > 0) state_.exchange->send_body(*std::move(piece.coded));
  if (!piece.is_last) return;
  progress_ = Progress::kAll;
  context_.sheet().add_n(stats::kCompressionSaved,
                         sent_plain_bytes_ - std::min(sent_plain_bytes_, sent_coded_bytes_));
}

void BodyEncoder::drop_sent() {
  auto next = waiting_.begin();
  while (dropped_bytes_ < sent_plain_bytes_ && next != waiting_.end()) {
    const std::size_t bytes = std::min<std::uint64_t>(sent_plain_bytes_ - dropped_bytes_, next->size);
    dropped_bytes_ += bytes;
    *next = next->sub(bytes, next->size - bytes);
    if (next->size == 0) ++next;
  }
  waiting_.erase(waiting_.begin(), next);
}

}  // namespace meridian::edge

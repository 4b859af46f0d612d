#include "edge/peers/digest_sender.h"

#include <algorithm>
#include <utility>

#include "lib/http/http1.h"
#include "lib/wire/hop.h"

namespace meridian::edge {
namespace {

// Records are passed to the connection while it has less than this queued.
constexpr std::size_t kRecordsAheadBytes = wire::kMaxRecordPayloadBytes;

bool has_response_body(const http::ResponseStart& start) {
  return start.status != 204 && start.status != 304 && (!start.has_length || start.length > 0);
}

}  // namespace

http::Exchange& DigestSender::wrap(http::Exchange& exchange, http::ExchangeHandler& handler) {
  const http::RequestHead& head = exchange.request();
  if (&exchange == this || head.method != http::Method::kGet || head.fields.has(http::FieldId::kUpgrade))
    return exchange;
  inner_ = &exchange;
  handler_ = &handler;
  exchange.set_handler(this);
  return *this;
}

void DigestSender::send_head(const http::ResponseStart& start) {
  if (!has_response_body(start)) return inner_->send_head(start);
  std::string lines;
  for (const std::string_view block : start.blocks) lines.append(block);
  http::FieldList fields;
  http::parse_block(lines, fields);
  const std::string_view value = fields.value(http::FieldId::kMeridianFill);
  // The requesting edge does not read the body of a refusal.
  std::optional<wire::HopFill> fill = wire::parse_hop_fill(value);
  if (!fill) return inner_->send_head(start);

  // A multipart body can be resumed only at certain offsets, and take_back() may stop at any.
  can_take_back_ = start.has_length && (start.status != 206 || fields.has(http::FieldId::kContentRange));
  fill->has_digest = true;
  if (start.has_length) fill->length = start.length;
  lines.replace(static_cast<std::size_t>(value.data() - lines.data()), value.size(), wire::serialize(*fill));
  const std::string_view blocks[] = {lines};
  http::ResponseStart chunked = start;
  chunked.blocks = blocks;
  chunked.has_length = false;
  chunked.length = 0;
  encoder_.emplace();
  inner_->send_head(chunked);
  if (queued_bytes() >= kHighWater) wait_for_room(kHighWater / 4);
}

void DigestSender::send_body(Slice bytes) {
  if (!encoder_) return inner_->send_body(std::move(bytes));
  if (bytes.size == 0) return;
  pending_bytes_ += bytes.size;
  pending_.push_back(std::move(bytes));
  flush();
  if (queued_bytes() >= kHighWater) low_water_ = kHighWater / 4;
  request_drained();
}

void DigestSender::finish(std::string_view trailer_block) {
  if (!encoder_) return inner_->finish(trailer_block);
  trailers_.emplace(trailer_block);
  low_water_.reset();
  flush();
  request_drained();
}

void DigestSender::flush() {
  while (!pending_.empty() && inner_->queued_bytes() < kRecordsAheadBytes) {
    Slice& next = pending_.front();
    const std::size_t size = std::min(next.size, wire::kMaxRecordPayloadBytes);
    send_record(next.sub(0, size));
    pending_bytes_ -= size;
    next = next.sub(size, next.size - size);
    if (next.size == 0) pending_.pop_front();
  }
  if (!pending_.empty() || !trailers_) return;
  send_record({});
  const std::string trailers = *std::move(trailers_);
  discard();
  inner_->finish(trailers);
}

void DigestSender::send_record(Slice payload) {
  const wire::RecordHeader header = encoder_->header_for(payload.view());
  inner_->send_body(Slice::copy_of({header.data(), header.size()}));
  if (payload.size > 0) inner_->send_body(std::move(payload));
}

void DigestSender::wait_for_room(std::size_t queued) {
  if (!encoder_) return inner_->wait_for_room(queued);
  low_water_ = queued;
  request_drained();
}

// Asks the connection for the next on_drained() that this object or its handler needs.
void DigestSender::request_drained() {
  if (!pending_.empty())
    inner_->wait_for_room(kRecordsAheadBytes / 2);
  else if (low_water_)
    inner_->wait_for_room(*low_water_);
}

std::size_t DigestSender::take_back(std::size_t bytes) {
  if (!encoder_) return inner_->take_back(bytes);
  const std::size_t taken = can_take_back_ ? std::min(bytes, pending_bytes_) : 0;
  pending_bytes_ -= taken;
  for (std::size_t left = taken; left > 0;) {
    Slice& last = pending_.back();
    const std::size_t size = std::min(left, last.size);
    last.size -= size;
    left -= size;
    if (last.size == 0) pending_.pop_back();
  }
  for (Slice& piece : pending_) piece = Slice::copy_of(piece.view());
  inner_->take_back(0);
  if (taken > 0) trailers_.reset();
  if (!trailers_) low_water_ = queued_bytes() / 2;
  request_drained();
  return taken;
}

void DigestSender::abort() {
  discard();
  inner_->abort();
}

void DigestSender::truncate() {
  discard();
  inner_->truncate();
}

void DigestSender::discard() {
  encoder_.reset();
  pending_.clear();
  pending_bytes_ = 0;
  low_water_.reset();
  trailers_.reset();
}

void DigestSender::on_request_body(std::string_view bytes, bool last, const http::FieldList& trailers) {
  if (handler_ != nullptr) handler_->on_request_body(bytes, last, trailers);
}

void DigestSender::on_drained() {
  if (encoder_) {
    flush();
    const bool has_room = low_water_ && queued_bytes() <= *low_water_;
    if (has_room) low_water_.reset();
    request_drained();
    if (!has_room) return;
  }
  if (handler_ != nullptr) handler_->on_drained();
}

void DigestSender::on_stalled(std::int64_t still_ms) {
  if (handler_ != nullptr) handler_->on_stalled(still_ms);
}

void DigestSender::on_closed(bool completed) {
  discard();
  if (handler_ != nullptr) std::exchange(handler_, nullptr)->on_closed(completed);
}

}  // namespace meridian::edge

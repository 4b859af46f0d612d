#include "edge/request/response/delivery.h"

#include <utility>

namespace meridian::edge {

Delivery::Delivery(LoopContext& context, const RequestFacts& facts, Response& response,
                   FillSubscription& fill, SliceSupplier& slices, RestSupplier& rest, RequestOutcome& outcome,
                   StepRunner& runner)
    : context_(context),
      facts_(facts),
      response_(response),
      outcome_(outcome),
      runner_(runner),
      source_({context, *this, fill, slices, rest}),
      writer_(context.sheet()) {}

Step Delivery::send_object(const Response::Head& head, Ref<const Object>&& object,
                           ResumingSource::Kind kind) {
  return start_object(response_.begin(head, writer_.plan()), std::move(object), kind);
}

Step Delivery::send_part(const Response::Head& head, const PartMatch& match, Ref<const Object> part) {
  return start_object(response_.begin_part(match, head.age_s, writer_.plan()), std::move(part),
                      ResumingSource::Kind::kComplete);
}

Step Delivery::start_object(Step next, Ref<const Object>&& object, ResumingSource::Kind kind) {
  if (next != Step::kBody) return next;
  writer_.start(*facts_.exchange, source_, object->body_size());
  source_.open(std::move(object), kind);
  return next;
}

Step Delivery::send_fill(const Response::Head& head) {
  const Step next = response_.begin(head, writer_.plan());
  if (next != Step::kBody) return next;
  source_.open_fill();
  writer_.start(*facts_.exchange, source_, head.length);
  return next;
}

Step Delivery::send_encoded_fill(const Response::Head& head, std::shared_ptr<StreamedForm> form) {
  const Step next = response_.begin(head, writer_.plan());
  if (next != Step::kBody) return next;
  source_.open_fill();
  BodyListener& listener = *this;
  encoder_ = std::make_unique<EncodingSource>(context_, listener, source_, std::move(form));
  writer_.start(*facts_.exchange, *encoder_, std::nullopt);
  return next;
}

Step Delivery::write() {
  const BodyWriter::Progress progress = writer_.write();
  if (progress == BodyWriter::Progress::kAborted) on_aborted();
  if (progress != BodyWriter::Progress::kComplete) return Step::kWait;
  // Trailers describe the whole body. They are copied, because the request leaves its fill before it finishes
  // the exchange.
  if (const std::string_view trailers = encoder_ ? encoder_->trailers() : source_.trailers();
      !trailers.empty() && writer_.plan().is_whole())
    trailers_ = trailers;
  return Step::kFinish;
}

void Delivery::finish() {
  is_finished_ = true;
  source_.finish();
  facts_.exchange->finish(trailers_);
}

void Delivery::on_drained() {
  if (writer_.on_drained()) runner_.resume(Step::kBody);
}

void Delivery::on_stalled(std::int64_t duration_ms) {
  if (!writer_.on_stalled(duration_ms)) on_aborted();
}

void Delivery::on_aborted() {
  outcome_.error = writer_.error();
  source_.close();
}

void Delivery::reset() {
  writer_.reset();
  encoder_.reset();
  source_.reset();
  trailers_.clear();
  is_finished_ = false;
}

}  // namespace meridian::edge

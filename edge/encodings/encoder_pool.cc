#include "edge/encodings/encoder_pool.h"

#include <algorithm>
#include <utility>

#include "lib/net/loop/blocking_thread.h"

namespace meridian::edge {
namespace {

// These limits apply to each content coding. A worker may always keep one encoder.
constexpr std::size_t kMaxIdleEncoders = 8;
constexpr std::size_t kIdleEncodersOfAllWorkers = 32;

std::optional<SharedBytes> compress_piece(const EncoderPool::CompressJob& work) {
  std::string coded;
  if ((work.is_first && !work.encoder->begin_body()) || !work.encoder->write(work.plain, work.is_last, coded))
    return std::nullopt;
  return SharedBytes::copy_of(coded);
}

}  // namespace

EncoderPool::EncoderPool(EventLoop& loop, std::shared_ptr<StreamCoderBudget> budget, std::size_t workers)
    : loop_(loop), budget_(std::move(budget)), workers_(workers) {}
EncoderPool::~EncoderPool() = default;

BlockingThread& EncoderPool::get_or_start_thread() {
  if (!thread_) thread_ = std::make_unique<BlockingThread>("compress-stream", loop_);
  return *thread_;
}

EncoderPool::Encoder EncoderPool::acquire(coding::Coding coding, std::size_t most,
                                          std::shared_ptr<HeldCount> of_site) {
  max_idle_ =
      std::clamp<std::size_t>(std::min(most / 4, kIdleEncodersOfAllWorkers) / workers_, 1, kMaxIdleEncoders);
  HeldUnit unit(std::move(of_site));
  if (!budget_->encoders.try_acquire(fair_limit(most, unit.held()))) return nullptr;
  std::vector<Encoder>& idle = idle_[static_cast<std::size_t>(coding)];
  if (idle.empty()) idle.push_back(coding::StreamEncoder::create(coding));
  Encoder encoder = std::move(idle.back());
  idle.pop_back();
  site_units_.emplace(encoder.get(), std::move(unit));
  return encoder;
}

void EncoderPool::release(coding::Coding coding, Encoder encoder) {
  budget_->encoders.release();
  site_units_.erase(encoder.get());
  std::vector<Encoder>& idle = idle_[static_cast<std::size_t>(coding)];
  if (idle.size() < max_idle_) return idle.push_back(std::move(encoder));
  // Free the encoder off the event loop, because returning a megabyte to the kernel is slow too.
  get_or_start_thread().submit_job(
      [encoder = std::move(encoder)]() mutable { return std::exchange(encoder, nullptr) != nullptr; },
      [](bool) {});
}

void EncoderPool::compress(CompressJob work, const std::weak_ptr<void>& owner,
                           std::function<void(std::optional<SharedBytes>)> done) {
  get_or_start_thread().submit_job(
      [work = std::move(work), owner] { return owner.expired() ? std::nullopt : compress_piece(work); },
      [owner, done = std::move(done)](std::optional<SharedBytes> coded) {
        if (const std::shared_ptr<void> held = owner.lock()) done(std::move(coded));
      });
}

EncoderPool::Decoder EncoderPool::create_decoder(coding::Coding coding, std::size_t most,
                                                 std::shared_ptr<HeldCount> of_site) {
  auto decoder = std::make_shared<DecoderState>(coding::StreamDecoder::create(coding));
  if (coding == coding::Coding::kGzip) return decoder;
  upstream::ConcurrencyLimiter& slots = *budget_->decoders;
  slots.set_limit(std::max(static_cast<unsigned>(most), 1U));
  decoder->site_unit_ = HeldUnit(std::move(of_site));
  decoder->slot_ = slots.try_acquire_share(decoder->site_unit_.held());
  if (!decoder->slot_) decoder->ticket_ = slots.enqueue_waiter(loop_, *decoder);
  return decoder;
}

void EncoderPool::DecoderState::on_slot_granted(upstream::ConcurrencySlot slot) {
  slot_ = std::move(slot);
  ticket_ = upstream::SlotQueueTicket();
  if (submit_first_piece_) std::exchange(submit_first_piece_, nullptr)();
}

void EncoderPool::decompress(const Decoder& decoder, std::string coded, std::size_t max_bytes,
                             std::function<void(DecodedPiece)> done) {
  auto work = [codec = decoder->codec_, coded = std::move(coded), max_bytes] {
    std::string_view rest = coded;
    std::string plain;
    const coding::StreamDecoder::Status status = codec->decode(rest, max_bytes, plain);
    return DecodedPiece{status, SharedBytes::copy_of(plain), std::string(rest)};
  };
  if (!decoder->is_waiting()) return get_or_start_thread().submit_job(std::move(work), std::move(done));
  decoder->submit_first_piece_ = [this, work = std::move(work), done = std::move(done)] {
    get_or_start_thread().submit_job(work, done);
  };
}

}  // namespace meridian::edge

#include "edge/encodings/encoder_pool.h"

#include <utility>

#include "lib/net/blocking_thread.h"

namespace meridian::edge {
namespace {

constexpr std::size_t kMaxIdleEncoders = 8;  // per content coding

std::optional<SharedBytes> compress_piece(const EncoderPool::CompressJob& work) {
  std::string coded;
  if ((work.is_first && !work.encoder->begin_body()) || !work.encoder->write(work.plain, work.is_last, coded))
    return std::nullopt;
  return SharedBytes::copy_of(coded);
}

}  // namespace

EncoderPool::EncoderPool(EventLoop& loop) : loop_(loop) {}
EncoderPool::~EncoderPool() = default;

BlockingThread& EncoderPool::get_or_start_thread() {
  if (!thread_) thread_ = std::make_unique<BlockingThread>(loop_);
  return *thread_;
}

EncoderPool::Encoder EncoderPool::acquire(coding::Coding coding, std::size_t most) {
  if (in_use_ >= most) return nullptr;
  ++in_use_;
  std::vector<Encoder>& idle = idle_[static_cast<std::size_t>(coding)];
  if (idle.empty()) return coding::StreamEncoder::create(coding);
  Encoder encoder = std::move(idle.back());
  idle.pop_back();
  return encoder;
}

void EncoderPool::release(coding::Coding coding, Encoder encoder) {
  --in_use_;
  std::vector<Encoder>& idle = idle_[static_cast<std::size_t>(coding)];
  if (idle.size() < kMaxIdleEncoders) return idle.push_back(std::move(encoder));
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

EncoderPool::Decoder EncoderPool::create_decoder(coding::Coding coding, std::size_t most) {
  if (static_cast<std::size_t>(decoder_count_.use_count()) > most) return nullptr;
  using Counted = std::pair<std::unique_ptr<coding::StreamDecoder>, std::shared_ptr<const bool>>;
  const auto counted = std::make_shared<Counted>(coding::StreamDecoder::create(coding), decoder_count_);
  return {counted, counted->first.get()};
}

void EncoderPool::decompress(Decoder decoder, std::string coded, std::size_t max_bytes,
                             std::function<void(DecodedPiece)> done) {
  get_or_start_thread().submit_job(
      [decoder = std::move(decoder), coded = std::move(coded), max_bytes]() mutable {
        std::string_view rest = coded;
        std::string plain;
        // Drop the reference here, so that the decoder's slot is free as soon as its response ends.
        const coding::StreamDecoder::Status status =
            std::exchange(decoder, nullptr)->decode(rest, max_bytes, plain);
        return DecodedPiece{status, SharedBytes::copy_of(plain), std::string(rest)};
      },
      std::move(done));
}

}  // namespace meridian::edge

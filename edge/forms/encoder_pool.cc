#include "edge/forms/encoder_pool.h"

#include <utility>

#include "lib/net/blocking_thread.h"

namespace meridian::edge {
namespace {

constexpr std::size_t kMostIdleEncoders = 8;  // of each coding

std::optional<Slice> compress_piece(const EncoderPool::Work& work) {
  std::string coded;
  if ((work.is_first && !work.encoder->begin()) || !work.encoder->write(work.plain, work.is_last, coded))
    return std::nullopt;
  return Slice::copy_of(coded);
}

}  // namespace

EncoderPool::EncoderPool(EventLoop& loop) : loop_(loop) {}
EncoderPool::~EncoderPool() = default;

BlockingThread& EncoderPool::thread() {
  if (!thread_) thread_ = std::make_unique<BlockingThread>(loop_);
  return *thread_;
}

EncoderPool::Encoder EncoderPool::take(coding::Coding coding, std::size_t most) {
  if (in_use_ >= most) return nullptr;
  ++in_use_;
  std::vector<Encoder>& idle = idle_[static_cast<std::size_t>(coding)];
  if (idle.empty()) return coding::StreamEncoder::create(coding);
  Encoder encoder = std::move(idle.back());
  idle.pop_back();
  return encoder;
}

void EncoderPool::give_back(coding::Coding coding, Encoder encoder) {
  --in_use_;
  std::vector<Encoder>& idle = idle_[static_cast<std::size_t>(coding)];
  if (idle.size() < kMostIdleEncoders) return idle.push_back(std::move(encoder));
  // Returning a megabyte to the kernel takes its time too.
  thread().ask(
      [encoder = std::move(encoder)]() mutable { return std::exchange(encoder, nullptr) != nullptr; },
      [](bool) {});
}

void EncoderPool::compress(Work work, const std::weak_ptr<void>& owner,
                           std::function<void(std::optional<Slice>)> done) {
  thread().ask(
      [work = std::move(work), owner] { return owner.expired() ? std::nullopt : compress_piece(work); },
      [owner, done = std::move(done)](std::optional<Slice> coded) {
        if (const std::shared_ptr<void> held = owner.lock()) done(std::move(coded));
      });
}

}  // namespace meridian::edge

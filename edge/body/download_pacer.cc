#include "edge/body/download_pacer.h"

#include <algorithm>

namespace meridian::edge {
namespace {

constexpr std::int64_t kPacingIntervalMs = 100;
constexpr std::uint64_t kMaxPacedBytesPerS = std::uint64_t{1} << 40U;  // keeps the products below in range

}  // namespace

DownloadPacer::DownloadPacer(EventLoop& loop, std::uint64_t bytes_per_s, std::function<void()> resume)
    : loop_(loop),
      bytes_per_s_(std::min(bytes_per_s, kMaxPacedBytesPerS)),
      allowance_(bytes_per_s_),
      refilled_ms_(loop.now_ms()),
      timer_(loop, std::move(resume)) {}

BodyWriter::Progress DownloadPacer::write(BodyWriter& writer) {
  const std::int64_t elapsed_ms = std::min<std::int64_t>(loop_.now_ms() - refilled_ms_, 1000);
  // Refills are rare, so that a busy source does not cause many small writes.
  const std::uint64_t earned = bytes_per_s_ * static_cast<std::uint64_t>(elapsed_ms) / 1000;
  if (elapsed_ms >= kPacingIntervalMs / 2 && earned > 0) {
    allowance_ = std::min(allowance_ + earned, bytes_per_s_);
    refilled_ms_ = loop_.now_ms();
  }
  const BodyWriter::Progress progress = writer.write_within(allowance_);
  if (progress != BodyWriter::Progress::kWaiting)
    timer_.cancel();
  else if (allowance_ == 0 && !timer_.is_armed())
    timer_.arm(kPacingIntervalMs);
  return progress;
}

}  // namespace meridian::edge

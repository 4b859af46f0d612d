#include "lib/net/socket/full_packet_probe.h"

#include <string>
#include <utility>

#include "lib/net/socket/tcp_path.h"

namespace meridian {
namespace {

// Two full segments are acknowledged without delay.
constexpr std::size_t kProbePaddingBytes = 3000;

}  // namespace

FullPacketProbe::FullPacketProbe(EventLoop& loop, std::unique_ptr<Stream> stream, bool expects_tls,
                                 std::int64_t rtt_ms, Done done)
    : stream_(std::move(stream)),
      retransmitted_syns_(tcp_segment_counts(stream_->fd()).retransmitted),
      done_(std::move(done)),
      timer_(loop, [this] { finish(); }) {
  // The wait ends before the retransmission timeout.
  constexpr std::int64_t kJitterMs = 150;
  // Many servers reject empty lines, and some pass a request with unfinished headers to the app.
  std::string padding = expects_tls ? "\x16\x03\x01\x10\x01" : "OPTIONS /.well-known/meridian/padding?";
  padding.resize(kProbePaddingBytes, 'x');
  const iovec part{padding.data(), padding.size()};
  stream_->write(&part, 1);
  timer_.arm(rtt_ms + kJitterMs);
}

void FullPacketProbe::finish() {
  const std::unique_ptr<Stream> stream = std::move(stream_);
  const std::size_t lost_bytes = stream->is_unfit_for_reuse() ? 0 : stream->unacked_bytes();
  const bool is_clean =
      lost_bytes == 0 && tcp_segment_counts(stream->fd()).retransmitted == retransmitted_syns_;
  if (lost_bytes > 0) stream->reset_on_close();
  std::exchange(done_, nullptr)(is_clean                          ? Delivery::kAll
                                : lost_bytes < kProbePaddingBytes ? Delivery::kSome
                                                                  : Delivery::kNone,
                                *stream);
}

}  // namespace meridian

#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "lib/net/loop/event_loop.h"
#include "lib/net/stream.h"

namespace meridian {

// Tests whether full packets reach a web server, which a TCP handshake does not show. The server's kernel
// acknowledges them, so a busy app does not fail the probe. To the app, they are an unfinished request
// or TLS record, as from a client that has left. Destroying the probe cancels it.
class FullPacketProbe {
 public:
  enum class Delivery : std::uint8_t { kAll, kSome, kNone };  // without retransmissions
  using Done = std::function<void(Delivery, const Stream&)>;

  // `stream` is a new TCP connection. `done` is called once, and may destroy the probe.
  FullPacketProbe(EventLoop& loop, std::unique_ptr<Stream> stream, bool expects_tls, std::int64_t rtt_ms,
                  Done done);

 private:
  void finish();

  std::unique_ptr<Stream> stream_;
  const std::uint32_t retransmitted_syns_;
  Done done_;
  Timer timer_;
};

}  // namespace meridian

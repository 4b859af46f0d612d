#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "lib/base/bytes.h"
#include "lib/net/event_loop.h"
#include "lib/net/stream.h"

namespace meridian::edge {

// Two streams joined after a 101: bytes go both ways as they come (RFC 9110 section 7.8), half-closes passed
// on. Each direction holds what the other side does not take, at most one read of it, and otherwise no
// memory. When one side fails, the other side first receives everything that the failed side had sent. On one
// loop; owned by its worker.
class Tunnel {
 public:
  struct Options {
    std::int64_t idle_timeout_ms = 3'600'000;
  };
  // `ended` is called once, at the end of a turn, and may destroy the tunnel.
  using Ended = std::function<void(Tunnel&, std::uint64_t bytes_up, std::uint64_t bytes_down)>;
  Tunnel(EventLoop& loop, const Options& options, std::unique_ptr<Stream> client, SharedBytes from_client,
         std::unique_ptr<Stream> origin, SharedBytes from_origin, Ended ended);
  ~Tunnel();
  Tunnel(const Tunnel&) = delete;
  Tunnel& operator=(const Tunnel&) = delete;
  // Cuts both sides.
  void abort();

 private:
  // One direction.
  struct Direction {
    Stream* from = nullptr;
    Stream* to = nullptr;
    SharedBytes waiting;  // was read from `from` and not yet taken by `to`
    bool eof = false;
    bool shut = false;
    bool read_failed = false;
    bool write_failed = false;
    std::uint64_t bytes = 0;
  };
  class Side;
  void pump();
  enum class WriteResult : std::uint8_t { kAll, kPart, kFailed };
  void forward_data(Direction& direction);
  void drain(Direction& last, Direction& dead);
  WriteResult send(Direction& direction, std::string_view bytes);
  void update_poll_events(Stream& stream, const Direction& out, const Direction& in);
  void end();

  EventLoop& loop_;
  Options options_;
  std::unique_ptr<Side> client_side_, origin_side_;
  std::unique_ptr<Stream> client_, origin_;
  Direction up_, down_;
  Timer idle_;
  Timer drain_poll_;
  std::optional<std::uint64_t> delivered_bytes_;  // by the last call of drain()
  Ended ended_;
  bool has_ended_ = false;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace meridian::edge

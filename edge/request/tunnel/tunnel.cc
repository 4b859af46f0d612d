#include "edge/request/tunnel/tunnel.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {
namespace {

// Bounded, so that one busy tunnel cannot keep the loop for itself.
constexpr int kTunnelReadsPerTurn = 32;
// No event reports that the peer has acknowledged the last bytes.
constexpr std::int64_t kTunnelDrainPollMs = 50;
// How long the remaining side of a failed tunnel may accept nothing.
constexpr std::int64_t kTunnelDrainTimeoutMs = 60'000;

}  // namespace

class Tunnel::Side final : public StreamHandler {
 public:
  explicit Side(Tunnel& tunnel) : tunnel_(tunnel) {}
  void on_readable() override { tunnel_.pump(); }
  void on_writable() override { tunnel_.pump(); }

 private:
  Tunnel& tunnel_;
};

Tunnel::Tunnel(EventLoop& loop, const Options& options, std::unique_ptr<Stream> client, Slice from_client,
               std::unique_ptr<Stream> origin, Slice from_origin, Ended ended)
    : loop_(loop),
      options_(options),
      client_side_(std::make_unique<Side>(*this)),
      origin_side_(std::make_unique<Side>(*this)),
      client_(std::move(client)),
      origin_(std::move(origin)),
      idle_(loop, [this] { cut(); }),
      drain_poll_(loop, [this] { pump(); }),
      ended_(std::move(ended)) {
  up_ = {.from = client_.get(), .to = origin_.get(), .waiting = std::move(from_client)};
  down_ = {.from = origin_.get(), .to = client_.get(), .waiting = std::move(from_origin)};
  client_->set_handler(client_side_.get());
  origin_->set_handler(origin_side_.get());
  pump();
}

Tunnel::~Tunnel() { *alive_ = false; }

void Tunnel::cut() {
  if (over_) return;
  client_->reset_on_close();
  origin_->reset_on_close();
  end();
}

void Tunnel::pump() {
  if (over_) return;
  move(up_);
  move(down_);
  const bool client_failed = up_.read_failed || down_.write_failed;
  const bool origin_failed = down_.read_failed || up_.write_failed;
  if (client_failed && origin_failed) return cut();
  if (client_failed) return drain(up_, down_);
  if (origin_failed) return drain(down_, up_);
  if (up_.shut && down_.shut) return end();
  arrange(*client_, down_, up_);
  arrange(*origin_, up_, down_);
  idle_.arm(options_.idle_timeout_ms);
}

// Forwards what can be forwarded now. After a failed write the input is discarded.
void Tunnel::move(Way& way) {
  const auto forward = [&](std::string_view bytes) {
    const Moved moved = way.write_failed ? Moved::kFailed : send(way, bytes);
    way.write_failed = moved == Moved::kFailed;
    return moved != Moved::kPart;
  };
  const Slice held = std::exchange(way.waiting, Slice());
  bool has_room = forward(held.view());
  for (int i = 0; i < kTunnelReadsPerTurn && has_room && !way.eof && !way.read_failed; ++i) {
    char* const buffer = loop_.scratch();
    const IoResult in = way.from->read(buffer, EventLoop::kScratchBytes);
    if (in.kind == IoResult::Kind::kWouldBlock) return;
    way.read_failed = in.kind == IoResult::Kind::kError;
    way.eof = in.kind == IoResult::Kind::kEof;
    if (in.kind == IoResult::Kind::kOk) has_room = forward({buffer, in.bytes});
  }
  if (has_room && way.eof && !way.shut && !way.write_failed) {
    way.to->shutdown_write();
    way.shut = true;
  }
}

// Delivers the rest of `last`, whose source has failed, and then ends the tunnel. A reset would discard the
// bytes that the kernel has not sent yet, so it waits until they are acknowledged.
void Tunnel::drain(Way& last, Way& dead) {
  dead.write_failed = true;
  dead.waiting = Slice();
  const bool has_read_all = last.eof || last.read_failed;
  const std::size_t unconfirmed = last.to->unconfirmed_bytes();
  if (has_read_all && last.waiting.size == 0 && unconfirmed == 0) return last.eof ? end() : cut();
  last.from->want(!has_read_all && last.waiting.size == 0, false);
  arrange(*last.to, last, dead);
  // The difference may wrap with TLS; only its changes matter.
  const std::uint64_t delivered = last.bytes - unconfirmed;
  if (std::exchange(delivered_bytes_, delivered) != delivered)
    idle_.arm(std::min(options_.idle_timeout_ms, kTunnelDrainTimeoutMs));
  drain_poll_.arm(kTunnelDrainPollMs);
}

// What is not taken is kept.
Tunnel::Moved Tunnel::send(Way& way, std::string_view bytes) {
  while (!bytes.empty()) {
    const iovec part{const_cast<char*>(bytes.data()), bytes.size()};
    const IoResult out = way.to->write(&part, 1);
    if (out.kind == IoResult::Kind::kWouldBlock) {
      way.waiting = Slice::copy_of(bytes);
      return Moved::kPart;
    }
    if (out.kind != IoResult::Kind::kOk) return Moved::kFailed;
    bytes.remove_prefix(out.bytes);
    way.bytes += out.bytes;
  }
  return Moved::kAll;
}

void Tunnel::arrange(Stream& stream, const Way& out, const Way& in) {
  // A stream writes what `out` holds and reads what `in` has room for.
  stream.want(!in.eof && in.waiting.size == 0, out.waiting.size > 0);
}

void Tunnel::end() {
  over_ = true;
  idle_.cancel();
  drain_poll_.cancel();
  client_->want(false, false);
  origin_->want(false, false);
  loop_.at_end_of_turn([this, alive = alive_] {
    if (!*alive) return;
    // Held here: whoever is told drops the tunnel, and with it the function that is running.
    const auto ended = std::move(ended_);
    ended(*this, up_.bytes, down_.bytes);
  });
}

}  // namespace meridian::edge

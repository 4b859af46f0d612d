#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "edge/encodings/stream_coder_budget.h"
#include "lib/base/bytes.h"
#include "lib/base/fair_share.h"
#include "lib/coding/stream_decoder.h"
#include "lib/coding/stream_encoder.h"
#include "lib/net/loop/event_loop.h"

namespace meridian {
class BlockingThread;
}

namespace meridian::edge {

// One worker's pool of streaming encoders and decoders, and the thread on which they run; compressing on the
// event loop would block it for milliseconds. The thread starts with the first piece. Used on that worker's
// event loop only.
class EncoderPool {
 public:
  // The pools of all `workers` share `budget`, so `most` and in_use() below are totals.
  EncoderPool(EventLoop& loop, std::shared_ptr<StreamCoderBudget> budget, std::size_t workers);
  ~EncoderPool();
  EncoderPool(const EncoderPool&) = delete;
  EncoderPool& operator=(const EncoderPool&) = delete;

  using Encoder = std::shared_ptr<coding::StreamEncoder>;
  // Returns an encoder, or nullptr if `most` encoders are already in use. With `of_site`, which counts the
  // encoders of the request's site, fair_limit() applies.
  Encoder acquire(coding::Coding coding, std::size_t most, std::shared_ptr<HeldCount> of_site = {});
  // Returns the part of `most` encoders that bodies without a foreseeable end may use. Such a body can hold
  // its encoder for hours, so the rest is reserved for pages and files.
  static std::size_t share_of_open_streams(std::size_t most) { return (most + 1) / 2; }
  std::size_t in_use() const { return budget_->encoders.in_use(); }
  // Returns an encoder to the pool. It may still be busy, which is safe because the thread processes pieces
  // in order.
  void release(coding::Coding coding, Encoder encoder);

  struct CompressJob {
    Encoder encoder;
    std::string plain;
    bool is_first = false;  // true for the first piece of a body
    bool is_last = false;
  };
  // Compresses and flushes a chunk of a body on the encoder thread. Then calls `done` on the event loop, with
  // nullopt if memory ran out. Does neither once `owner` has expired.
  void compress(CompressJob work, const std::weak_ptr<void>& owner,
                std::function<void(std::optional<SharedBytes>)> done);

  class DecoderState final : private upstream::SlotWaiter {
   public:
    explicit DecoderState(std::unique_ptr<coding::StreamDecoder> codec) : codec_(std::move(codec)) {}
    bool is_waiting() const { return static_cast<bool>(ticket_); }

   private:
    friend class EncoderPool;
    void on_slot_granted(upstream::ConcurrencySlot slot) override;

    const std::shared_ptr<coding::StreamDecoder> codec_;
    HeldUnit site_unit_;
    upstream::ConcurrencySlot slot_;
    upstream::SlotQueueTicket ticket_;
    std::function<void()> submit_first_piece_;
  };
  using Decoder = std::shared_ptr<DecoderState>;
  // Returns a new decoder, never nullptr. At most `most` decoders for brotli and zstd run at once, and
  // decompress() delays the others. gzip has no limit, because its window is smaller than a connection's
  // buffers.
  Decoder create_decoder(coding::Coding coding, std::size_t most, std::shared_ptr<HeldCount> of_site = {});

  struct DecodedPiece {
    coding::StreamDecoder::Status status = coding::StreamDecoder::Status::kInvalid;
    SharedBytes plain;
    std::string unconsumed;
  };
  // Decompresses at most `max_bytes` from `coded` on the encoder thread. Then calls `done` on the event loop.
  void decompress(const Decoder& decoder, std::string coded, std::size_t max_bytes,
                  std::function<void(DecodedPiece)> done);

 private:
  BlockingThread& get_or_start_thread();

  EventLoop& loop_;
  std::array<std::vector<Encoder>, coding::kCodings> idle_;
  const std::shared_ptr<StreamCoderBudget> budget_;
  const std::size_t workers_;
  std::size_t max_idle_ = 1;
  std::unordered_map<const coding::StreamEncoder*, HeldUnit> site_units_;  // of the encoders in use
  std::unique_ptr<BlockingThread> thread_;
};

}  // namespace meridian::edge

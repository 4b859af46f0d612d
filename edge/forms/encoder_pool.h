#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/bytes.h"
#include "lib/coding/stream_encoder.h"
#include "lib/net/event_loop.h"

namespace meridian {
class BlockingThread;
}

namespace meridian::edge {

// The encoders of the responses that one worker compresses while they stream, and the thread on which they
// work: the pieces of a few responses would hold the loop for milliseconds. The thread starts with the first
// piece. On that worker's loop only.
class EncoderPool {
 public:
  explicit EncoderPool(EventLoop& loop);
  ~EncoderPool();
  EncoderPool(const EncoderPool&) = delete;
  EncoderPool& operator=(const EncoderPool&) = delete;

  using Encoder = std::shared_ptr<coding::StreamEncoder>;
  // Returns nullptr if `most` encoders are in use.
  Encoder acquire(coding::Coding coding, std::size_t most);
  // The encoder may still be at work: the thread takes pieces in their order.
  void release(coding::Coding coding, Encoder encoder);

  struct CompressJob {
    Encoder encoder;
    std::string plain;
    bool is_first = false;  // of its body
    bool is_last = false;
  };
  // Compresses and flushes a piece, and calls `done` on the loop. The argument of `done` is empty if memory
  // is short. Both steps are left out once `owner` is gone.
  void compress(CompressJob work, const std::weak_ptr<void>& owner,
                std::function<void(std::optional<SharedBytes>)> done);

 private:
  BlockingThread& thread();

  EventLoop& loop_;
  std::array<std::vector<Encoder>, coding::kCodings> idle_;
  std::size_t in_use_ = 0;
  std::unique_ptr<BlockingThread> thread_;
};

}  // namespace meridian::edge

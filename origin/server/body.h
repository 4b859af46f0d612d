#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "lib/net/event_loop.h"
#include "origin/server/content.h"

namespace meridian::origin {

// The body of one response, in pieces. On one loop; dropping it cancels.
class BodyProducer {
 public:
  // An empty slice is the end.
  using ReadCallback = std::function<void(Result<SharedBytes>)>;
  virtual ~BodyProducer() = default;
  // Gives the next piece, perhaps at once. One at a time.
  virtual void read_next(ReadCallback done) = 0;
};

// Literal text, or a range of the content: a whole body, one range, or the parts of multipart/byteranges.
struct BodySegment {
  std::string text;
  std::uint64_t offset = 0;
  std::uint64_t size = 0;  // of the range; unused with text
};

class SegmentBody final : public BodyProducer {
 public:
  SegmentBody(std::unique_ptr<SeekableContent> content, std::vector<BodySegment> segments)
      : content_(std::move(content)), segments_(std::move(segments)) {}
  void read_next(ReadCallback done) override;

 private:
  std::unique_ptr<SeekableContent> content_;
  std::vector<BodySegment> segments_;
  std::size_t at_ = 0;
  std::uint64_t done_in_segment_ = 0;
};

// Pieces made one after the other with a pause between them: event streams, slow bodies. The first comes at
// once.
class TimedBody final : public BodyProducer {
 public:
  // Makes the piece with this number; an empty one ends the body.
  using PieceGenerator = std::function<std::string(std::uint64_t number)>;
  TimedBody(EventLoop& loop, std::int64_t interval_ms, PieceGenerator make);
  void read_next(ReadCallback done) override;

 private:
  void deliver_piece();
  std::int64_t interval_ms_;
  PieceGenerator make_;
  std::uint64_t number_ = 0;
  ReadCallback waiting_;
  Timer timer_;
};

}  // namespace meridian::origin

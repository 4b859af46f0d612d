#pragma once

#include <cstdint>
#include <string_view>

#include "edge/body/body_source.h"
#include "edge/store/store.h"

namespace meridian::edge {

// Reads a body from the SSD tier, one chunk at a time. Holds at most one chunk, and uses it only for reads
// whose offset lies in it.
class SsdChunkReader {
 public:
  static constexpr std::string_view kError = "a part of the body could not be read from the disk";

  SsdChunkReader(TieredStore& store, BodyListener& listener) : store_(store), listener_(listener) {}
  SsdChunkReader(const SsdChunkReader&) = delete;
  SsdChunkReader& operator=(const SsdChunkReader&) = delete;

  // Reads a piece of `body` at `wanted.offset`. Returns kFailed if the SSD tier has lost the chunk or is too
  // busy to read it.
  BodyReadResult read(const SsdChunkedObject& body, const BodyReadRequest& wanted);
  // Returns true if the chunk that contains `offset` has been read or is being read.
  bool has_chunk_at(const SsdChunkedObject& body, std::uint64_t offset) const {
    return state_ != State::kIdle && index_ == offset / body.chunk_bytes;
  }
  // Frees the chunk, or cancels its read.
  void clear() {
    if (state_ != State::kIdle) cancel();
  }

 private:
  enum class State : std::uint8_t { kIdle, kStarting, kReading, kDone };
  void start_chunk_read(const SsdChunkedObject& body, std::uint64_t index);
  void cancel();

  TieredStore& store_;
  BodyListener& listener_;
  State state_ = State::kIdle;
  std::uint64_t index_ = 0;
  SsdReadHandle read_;
  SharedBytes chunk_;  // the chunk's data; empty in state kDone if the read failed
};

}  // namespace meridian::edge

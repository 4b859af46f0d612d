#pragma once

#include <string>
#include <utility>

#include "edge/body/body_source.h"
#include "edge/body/ssd_chunk_reader.h"

namespace meridian::edge {

// Reads the body of an object that is stored completely on SSD; see Object::detached_body().
class SsdBodySource final : public BodySource {
 public:
  SsdBodySource(TieredStore& store, BodyListener& listener, Ref<const Object> object)
      : object_(std::move(object)), chunks_(store, listener) {}

  BodyReadResult read(const BodyReadRequest& wanted) override {
    if (wanted.offset >= object_->body_size()) return BodyReadResult::end(object_->body_size());
    BodyReadResult read = chunks_.read(TieredStore::get_ssd_object(*object_), wanted);
    read.is_last = read.has_data() && read.end_offset() == object_->body_size();
    return read;
  }
  // Sets `finish_bytes` to 0, so the response finishes only when the client's queue is empty. The source
  // stays open until then, and can free its SSD read buffers if the client stalls.
  ClientQueueLimits client_queue_limits() const override { return {ClientQueueLimits::kSharedBytes, 0}; }
  StallReleaseAction release_for_stalled_client(const ClientStall&) override {
    chunks_.clear();
    return StallReleaseAction::kRewind;
  }
  std::string error() const override { return std::string(SsdChunkReader::kError); }

  const Ref<const Object>& object() const { return object_; }

 private:
  const Ref<const Object> object_;
  SsdChunkReader chunks_;
};

}  // namespace meridian::edge

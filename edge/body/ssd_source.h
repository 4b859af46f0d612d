#pragma once

#include <string>
#include <utility>

#include "edge/body/body_source.h"
#include "edge/body/ssd_chunk_reader.h"

namespace meridian::edge {

// Reads the body of an object that is stored completely on SSD; see Object::detached_body().
class SsdSource final : public BodySource {
 public:
  SsdSource(Store& store, BodyListener& listener, Ref<const Object> object)
      : object_(std::move(object)), chunks_(store, listener) {}

  BodyRead read(const ReadRequest& wanted) override {
    if (wanted.offset >= object_->body_size()) return BodyRead::end(object_->body_size());
    BodyRead read = chunks_.read(Store::ssd_object_of(*object_), wanted);
    read.is_last = read.has_data() && read.end_offset() == object_->body_size();
    return read;
  }
  // The response stays open until the queue is empty, so that a stall can still free the tier's buffers.
  QueueLimits limits() const override { return {QueueLimits::kSharedBytes, 0}; }
  ReleaseAction release(const ClientStall&) override {
    chunks_.clear();
    return ReleaseAction::kRewind;
  }
  std::string error() const override { return std::string(SsdChunkReader::kError); }

  const Ref<const Object>& object() const { return object_; }

 private:
  const Ref<const Object> object_;
  SsdChunkReader chunks_;
};

}  // namespace meridian::edge

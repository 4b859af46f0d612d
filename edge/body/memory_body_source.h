#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>

#include "edge/body/body_source.h"
#include "edge/tiers/object.h"

namespace meridian::edge {

// The body of an object in memory. Reads never wait and never allocate.
class MemoryBodySource final : public BodySource {
 public:
  // `base` is the body offset of the object's first byte; nonzero only for a slice of a large body.
  explicit MemoryBodySource(Ref<const Object>&& object, std::uint64_t base = 0)
      : object_(std::move(object)), base_(base), piece_offset_(base) {}

  BodyReadResult read(const BodyReadRequest& wanted) override;
  // Allows 1 MiB to be queued for the client. The queue only references the object, so a long queue costs no
  // memory and saves system calls.
  ClientQueueLimits client_queue_limits() const override { return {std::size_t{1} << 20U}; }
  StallReleaseAction release_for_stalled_client(const ClientStall&) override {
    return StallReleaseAction::kKeep;
  }

  const Ref<const Object>& object() const { return object_; }
  bool contains(std::uint64_t offset) const { return offset >= base_ && offset < end(); }

 private:
  std::uint64_t end() const { return base_ + object_->body_size(); }

  const Ref<const Object> object_;
  const std::uint64_t base_;
  std::size_t piece_ = 0;  // index at which the search for the next piece starts
  std::uint64_t piece_offset_;
};

}  // namespace meridian::edge

#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "edge/tiers/ssd/ssd_tier.h"
#include "lib/net/event_loop.h"

namespace meridian {

// A body that is being written to the SSD tier. Holds at most one chunk and a piece of the next. Each
// complete chunk goes into the log, from where it can be read at once. So readers of the same fill can follow
// from the tier, and the fill's memory stays bounded whatever their speed. Other requests find the object
// after commit() has succeeded: the head is written last, after the chunks, so that a fill that is abandoned,
// or interrupted by a crash, leaves the previous object of the key. Destroying the fill before that abandons
// it. One thread at a time.
class SsdFill {
 public:
  enum class WriteResult : std::uint8_t {
    kDone,
    kFull,    // accepted, but the disk is too slow: wait for when_room() before the next piece
    kFailed,  // the tier has refused the body: too large, a different length than announced, or no disk
  };
  SsdFill(SsdTier& tier, std::string_view key, const ObjectMeta& meta, std::string_view head,
          std::uint64_t length);
  ~SsdFill();
  SsdFill(const SsdFill&) = delete;
  SsdFill& operator=(const SsdFill&) = delete;

  WriteResult append(SharedBytes piece);
  // Call this when the body is complete. After kFull, call it again when there is room.
  WriteResult commit(const SsdTier::StillValid& still_valid = {});
  // For a body of known length with at least one chunk: from now on other requests find the stored part, and
  // it remains if the fill is abandoned. They fetch the missing part. Returns false if that is not possible
  // yet, or not at the moment.
  bool publish();
  // Abandons the fill. The tier's older object of the key is removed.
  void abandon() { fail_and_remove_old(); }
  // For code that waits with when_room(): whether the disk does not respond at all, how long to wait before
  // checking again, and how long at most.
  bool is_disk_stalled() const { return tier_.tier_for_fills().state() != ssd::DiskHealth::State::kOk; }
  std::int64_t stall_check_interval_ms() const { return tier_.options_.read_timeout_ms; }
  std::int64_t max_stall_ms() const { return tier_.options_.stall_timeout_ms; }
  // Whether commit() failed because `still_valid` returned false.
  bool was_superseded() const { return was_superseded_; }
  // Calls `call` once, on the loop's thread, when it is worth continuing after kFull; not after the fill has
  // been destroyed. Destroy the fill before the loop.
  void notify_when_writable(EventLoop& loop, std::function<void()> call);

  // For readers of this fill: set after the first chunk. The number of bytes that can be read in chunks.
  const std::shared_ptr<const SsdChunkedObject>& ssd_object() const { return large_; }
  std::uint64_t readable_bytes() const { return chunks_ * tier_.chunk_bytes(); }

 private:
  // Calls `put` with the tier that takes records now.
  template <class Put>
  ssd::SegmentLog::AppendResult put(const Put& put);
  WriteResult write_chunks(bool all);
  WriteResult write_next_chunk(std::uint64_t bytes);
  WriteResult mark_failed();
  // Ends a fill that the tier has refused. The tier's older object of the key is removed.
  WriteResult fail_and_remove_old();
  class WritableNotifier;

  SsdTier& tier_;
  SsdChunkedObject object_;
  std::shared_ptr<const SsdChunkedObject> large_;
  std::vector<SharedBytes> pending_;
  std::uint64_t pending_bytes_ = 0;
  std::uint64_t total_bytes_ = 0;
  std::uint64_t chunks_ = 0;  // written
  bool published_ = false;
  bool was_superseded_ = false;
  bool failed_ = false;
  std::shared_ptr<WritableNotifier> notifier_;  // from the first when_room() on
};

}  // namespace meridian

#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "edge/tiers/ssd/read_queue.h"
#include "edge/tiers/ssd/ssd_large.h"
#include "edge/tiers/ssd/ssd_tier.h"
#include "edge/tiers/tier.h"
#include "lib/net/event_loop.h"

namespace meridian {

class SsdReader;

// The result of a lookup: one of the two, or neither.
struct SsdLookupResult {
  Ref<const Object> object;
  std::shared_ptr<const SsdChunkedObject> large;
  explicit operator bool() const { return object || large != nullptr; }
};

// The policy for a read that cannot start at once, because too many are running or too much memory is in
// use.
enum class BusyPolicy : std::uint8_t {
  kMiss,  // the read is dropped: the caller has another source
  kWait,  // the read waits, up to SsdOptions::stall_timeout_ms including the disk's answer
};

// A running read. Destroying it cancels: the callback is not called. Must not outlive its reader.
class SsdReadHandle {
 public:
  SsdReadHandle() = default;
  SsdReadHandle(SsdReadHandle&& other) noexcept { *this = std::move(other); }
  SsdReadHandle& operator=(SsdReadHandle&& other) noexcept;
  ~SsdReadHandle() { cancel(); }
  void cancel();
  // Lets the read continue without this object.
  void detach() { reader_ = nullptr; }

 private:
  friend class SsdReader;
  SsdReadHandle(SsdReader& reader, std::uint32_t slot, std::uint64_t serial)
      : reader_(&reader), slot_(slot), serial_(serial) {}
  SsdReader* reader_ = nullptr;
  std::uint32_t slot_ = 0;
  std::uint64_t serial_ = 0;
};

// One worker's view of the SSD tier. Finds objects without ever blocking the worker's loop, with one read of
// the disk for a small object or a chunk. Data is checked completely, and against the full key, before it is
// returned. The returned bytes are slices of the memory that was read into.
//
// The Tier interface returns and accepts complete objects. On the loop's thread; the tier outlives the
// reader.
class SsdReader final : public Tier, ssd::ReadQueue::CompletionHandler {
 public:
  SsdReader(SsdTier& tier, EventLoop& loop);
  ~SsdReader() override;

  using OnFound = std::function<void(SsdLookupResult)>;
  using OnChunk = std::function<void(SharedBytes)>;
  // Calls `done` once, perhaps inside this call. `hash` is hash_of_key(key).
  SsdReadHandle find(std::uint64_t hash, std::string_view key, OnFound done);
  // Calls `done` once, perhaps inside this call. An empty owner and no data: the chunk is missing.
  SsdReadHandle read_chunk(const SsdChunkedObject& object, std::uint64_t chunk, OnChunk done,
                           BusyPolicy when_busy = BusyPolicy::kMiss);
  // Whether the disk has not answered for longer than a request may wait.
  bool is_disk_stalled() const { return is_disk_stalled_; }
  std::size_t reads_in_flight() const { return reads_in_flight_; }
  bool uses_uring() const { return uses_uring_; }

  std::string_view name() const override { return "ssd"; }
  // Whole objects only, up to kMostWhole; a larger one is for find().
  static constexpr std::uint64_t kMaxWholeObjectBytes = 64 << 20;
  void get(std::string_view key, std::function<void(Ref<const Object>)> done) override;
  // Reads the whole body; returns an empty Ref on failure.
  void read_whole_object(std::shared_ptr<const SsdChunkedObject> large,
                         std::function<void(Ref<const Object>)> done);
  void put(Ref<const Object> object) override { tier_.put(object); }
  void remove(std::string_view key) override { tier_.remove(key); }
  TierStats stats() const override { return tier_.stats(); }

 private:
  friend class SsdReadHandle;
  // One read, from the lookup to the callback.
  struct Read {
    std::uint64_t serial = 0;  // changes when the slot is used again
    bool busy = false;         // the disk has it
    bool is_queued = false;    // the read waits for room
    BusyPolicy when_busy = BusyPolicy::kMiss;
    unsigned moves = 0;  // how often the record had moved meanwhile
    std::string key;
    std::uint64_t index_hash = 0;
    std::uint64_t fill_id = 0;  // of a chunk
    std::uint64_t size = 0;     // the size that the chunk must have
    ssd::RecordLocation place;
    ssd::RecordAddress spot;
    std::int64_t began_ms = 0;
    std::int64_t submitted_ms = 0;  // the disk
    Ref<ssd::AlignedBuffer> buffer;
    OnFound on_found;
    OnChunk on_chunk;
    bool has_callback() const { return on_found || on_chunk; }
  };
  enum class ReadStatus : std::uint8_t { kCompleted, kInFlight, kBusy };
  // Fills in `read`; returns false for an immediate miss.
  bool locate_record(Read& read);
  // Returns nullptr if the overflow of the tier does not have the chunk.
  SsdReader* overflow_reader_for(const SsdChunkedObject& object, std::uint64_t chunk);
  std::uint32_t allocate_slot();
  SsdReadHandle start(std::uint64_t index_hash, std::string_view key, Read&& wanted);
  // Returns false if the read was already answered.
  bool start_or_queue(std::uint32_t slot);
  ReadStatus try_read(std::uint32_t slot);
  ReadStatus serve_from_memory(std::uint32_t slot, const ssd::SegmentLog::BufferedBytes& waiting);
  ReadStatus submit_disk_read(std::uint32_t slot);
  void enqueue_read(std::uint32_t slot);
  void dequeue_read(std::uint32_t slot);
  void wait_for_capacity(const Read& read);
  void start_queued_reads();
  void on_read(std::uint32_t slot, std::int64_t result) override;
  void handle_bad_record(std::uint32_t slot);
  void verify_and_deliver(std::uint32_t slot, char* bytes, std::uint64_t available,
                          const Ref<const RefCounted>& memory);
  void discard_record(const Read& read);
  void finish(std::uint32_t slot, SsdLookupResult found, SharedBytes chunk);
  void finish_as_miss(std::uint32_t slot) { finish(slot, {}, {}); }
  void free_slot(std::uint32_t slot);
  void check_read_timeouts();
  void cancel(std::uint32_t slot, std::uint64_t serial);

  SsdTier& tier_;
  EventLoop& loop_;
  std::vector<std::unique_ptr<Read>> reads_;
  std::vector<std::uint32_t> free_;
  std::size_t reads_in_flight_ = 0;
  std::deque<std::uint32_t> queued_reads_;
  DeferredCall start_queued_soon_;  // calls the line
  std::uint64_t next_serial_ = 1;
  Timer slow_;
  bool is_disk_stalled_ = false;
  bool uses_uring_ = false;
  std::unique_ptr<ssd::ReadQueue> queue_;
  std::unique_ptr<SsdReader> overflow_;
  // For work posted by other threads; expires with the reader.
  const std::shared_ptr<SsdReader*> self_ = std::make_shared<SsdReader*>(this);
};

}  // namespace meridian

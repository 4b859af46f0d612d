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
struct SsdFound {
  Ref<const Object> object;
  std::shared_ptr<const SsdLarge> large;
  explicit operator bool() const { return object || large != nullptr; }
};

// The policy for a read that cannot start at once, because too many are running or too much memory is in
// use.
enum class WhenBusy : std::uint8_t {
  kMiss,  // the read is dropped: the caller has another source
  kWait,  // the read waits, up to SsdOptions::stall_timeout_ms including the disk's answer
};

// A running read. Destroying it cancels: the callback is not called. Must not outlive its reader.
class SsdRead {
 public:
  SsdRead() = default;
  SsdRead(SsdRead&& other) noexcept { *this = std::move(other); }
  SsdRead& operator=(SsdRead&& other) noexcept;
  ~SsdRead() { cancel(); }
  void cancel();
  // Lets the read continue without this object.
  void detach() { reader_ = nullptr; }

 private:
  friend class SsdReader;
  SsdRead(SsdReader& reader, std::uint32_t slot, std::uint64_t serial)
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
class SsdReader final : public Tier, ssd::ReadQueue::Owner {
 public:
  SsdReader(SsdTier& tier, EventLoop& loop);
  ~SsdReader() override;

  using OnFound = std::function<void(SsdFound)>;
  using OnChunk = std::function<void(Slice)>;
  // Calls `done` once, perhaps inside this call. `hash` is hash_of_key(key).
  SsdRead find(std::uint64_t hash, std::string_view key, OnFound done);
  // Calls `done` once, perhaps inside this call. An empty owner and no data: the chunk is missing.
  SsdRead read_chunk(const SsdLarge& object, std::uint64_t chunk, OnChunk done,
                     WhenBusy when_busy = WhenBusy::kMiss);
  // Whether the disk has not answered for longer than a request may wait.
  bool hangs() const { return hangs_; }
  std::size_t under_way() const { return under_way_; }
  bool uses_uring() const { return uses_uring_; }

  std::string_view name() const override { return "ssd"; }
  // Whole objects only, up to kMostWhole; a larger one is for find().
  static constexpr std::uint64_t kMostWhole = 64 << 20;
  void get(std::string_view key, std::function<void(Ref<const Object>)> done) override;
  // Reads the whole body; returns an empty Ref on failure.
  void gather(std::shared_ptr<const SsdLarge> large, std::function<void(Ref<const Object>)> done);
  void put(Ref<const Object> object) override { tier_.put(object); }
  void remove(std::string_view key) override { tier_.remove(key); }
  TierStats stats() const override { return tier_.stats(); }

 private:
  friend class SsdRead;
  // One read, from the lookup to the callback.
  struct Read {
    std::uint64_t serial = 0;  // changes when the slot is used again
    bool busy = false;         // the disk has it
    bool in_line = false;      // the read waits for room
    WhenBusy when_busy = WhenBusy::kMiss;
    unsigned moves = 0;  // how often the record had moved meanwhile
    std::string key;
    std::uint64_t index_hash = 0;
    std::uint64_t fill_id = 0;  // of a chunk
    std::uint64_t size = 0;     // the size that the chunk must have
    ssd::Place place;
    ssd::RecordSpot spot;
    std::int64_t began_ms = 0;
    std::int64_t asked_ms = 0;  // the disk
    Ref<ssd::AlignedBuffer> buffer;
    OnFound on_found;
    OnChunk on_chunk;
    bool waits() const { return on_found || on_chunk; }
  };
  enum class Asked : std::uint8_t { kAnswered, kUnderWay, kBusy };
  // Fills in `read`; returns false for an immediate miss.
  bool look_up(Read& read);
  // Returns nullptr if the overflow of the tier does not have the chunk.
  SsdReader* reader_of_overflow(const SsdLarge& object, std::uint64_t chunk);
  std::uint32_t take_slot();
  SsdRead start(std::uint64_t index_hash, std::string_view key, Read&& wanted);
  // Returns false if the read was already answered.
  bool begin(std::uint32_t slot);
  Asked ask(std::uint32_t slot);
  Asked serve_from_memory(std::uint32_t slot, const ssd::Log::Waiting& waiting);
  Asked ask_disk(std::uint32_t slot);
  void enter_line(std::uint32_t slot);
  void leave_line(std::uint32_t slot);
  void wait_for_room(const Read& read);
  void call_the_line();
  void on_read(std::uint32_t slot, std::int64_t result) override;
  void take_bad_record(std::uint32_t slot);
  void deliver(std::uint32_t slot, char* bytes, std::uint64_t available, const Ref<const RefCounted>& memory);
  void forget(const Read& read);
  void finish(std::uint32_t slot, SsdFound found, Slice chunk);
  void miss(std::uint32_t slot) { finish(slot, {}, {}); }
  void free_slot(std::uint32_t slot);
  void look_for_slow_reads();
  void cancel(std::uint32_t slot, std::uint64_t serial);

  SsdTier& tier_;
  EventLoop& loop_;
  std::vector<std::unique_ptr<Read>> reads_;
  std::vector<std::uint32_t> free_;
  std::size_t under_way_ = 0;
  std::deque<std::uint32_t> line_;
  Soon room_;  // calls the line
  std::uint64_t next_serial_ = 1;
  Timer slow_;
  bool hangs_ = false;
  bool uses_uring_ = false;
  std::unique_ptr<ssd::ReadQueue> queue_;
  std::unique_ptr<SsdReader> overflow_;
  // For work posted by other threads; expires with the reader.
  const std::shared_ptr<SsdReader*> self_ = std::make_shared<SsdReader*>(this);
};

}  // namespace meridian

#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "edge/purge/purge_index.h"
#include "edge/store/cold_tiers.h"
#include "edge/tiers/ram_tier.h"
#include "edge/tiers/ssd/ssd_fill.h"
#include "lib/net/event_loop.h"
#include "lib/stats/registry.h"

namespace meridian::edge {

enum class CopyPhase : std::uint8_t { kBackground, kDrain };

// Whether a copy on SSD is likely to answer a request after a restart. In the background only objects that
// stay fresh for some time are copied: others would be written again and again. `is_outdated`: SSD has an
// older head of it, which must not answer after a restart.
bool is_worth_copying(const ObjectMeta& meta, const PurgeCheckResult& judged, std::int64_t now_s,
                      CopyPhase when, bool is_outdated);

// Copies objects that only RAM has to SSD, so that they survive a restart: the most requested objects first,
// and of all objects as much as half of the SSD tier holds. In the background this is a slow walk, which
// waits while the disk has other writes to do; objects that were requested once are left out if RAM evicts,
// as its evictions decide about them. When the process drains, the rest follows as fast as the disk takes it.
// On the main thread's loop.
class SsdCopier {
 public:
  struct Options {
    std::uint64_t bytes_per_s = 0;  // in the background; 0: nothing
    std::int64_t pause_ms = 0;      // between two walks
  };
  struct Counts {
    std::uint64_t written = 0;
    std::uint64_t left = 0;  // RAM alone has them
  };
  SsdCopier(EventLoop& loop, RamTier& ram, ColdTiers& cold, Options options);
  ~SsdCopier();
  SsdCopier(const SsdCopier&) = delete;
  SsdCopier& operator=(const SsdCopier&) = delete;

  // Copies the missing objects within that time. `done` is called once, never inside this call. Nothing is
  // copied afterwards, unless resume() or drain() is called. A call during a drain ends with that drain.
  void drain(std::int64_t max_ms, std::function<void()> done);
  // Resumes copying in the background, because the process continues after all.
  void resume();

  const Counts& counts(CopyPhase when) const { return counts_[static_cast<std::size_t>(when)]; }
  // How many walks in the background have come to their end, with all copies on the disk.
  std::uint64_t completed_scans() const { return completed_scans_; }
  void report(stats::MetricSink& to) const;

 private:
  // An object on its way; a large one takes several turns.
  struct ActiveCopy {
    ActiveCopy(SsdTier& ssd, Ref<const Object> from)
        : object(std::move(from)),
          fill(ssd, object->key(), object->meta(), object->head(), object->body_size()) {}
    Ref<const Object> object;
    SsdFill fill;
    std::size_t piece = 0;
    std::size_t offset = 0;  // in the piece
  };

  void renew_callback_guard();
  void on_timer();
  void begin_scan();
  void continue_drain(SsdTier* ssd);
  void flush(SsdTier& ssd);
  void on_flushed(bool is_written);
  // `is_written`: the disk has all that it has taken.
  void end_drain(bool is_written);
  void continue_scan(SsdTier& ssd);
  // False: the walk has come to its end.
  bool next_batch(const SsdTier& ssd);
  bool may_write(SsdTier& ssd) const;
  void copy_if_eligible(SsdTier& ssd, const Ref<const Object>& object);
  void copy_slice(SsdTier& ssd, const Object& object, std::uint64_t bytes);
  // Takes the bytes from the write budget; false, and counted, if nothing is left of it.
  bool charge_write_budget(SsdTier& ssd, std::uint64_t bytes);
  bool continue_copy();
  bool is_current(const Object& object) const;
  bool is_draining() const { return done_ != nullptr; }
  Counts& counts() { return counts_[is_draining() ? 1 : 0]; }

  EventLoop& loop_;
  RamTier& ram_;
  ColdTiers& cold_;
  const Options options_;
  std::array<Counts, 2> counts_;  // by CopyTime
  std::uint64_t completed_scans_ = 0;

  // The walk that runs.
  bool walking_ = false;
  int flushes_ = 0;        // that the disk has not answered
  int frequency_ = 0;      // of the objects that it looks for now
  int min_frequency_ = 0;  // the last ones
  RamTier::ScanCursor scan_cursor_;
  std::vector<Ref<const Object>> batch_;
  std::size_t next_ = 0;           // in the batch
  std::uint64_t seen_ = 0;         // objects
  std::uint64_t kept_bytes_ = 0;   // of those that SSD has, or is to have
  std::uint64_t evictions_ = 0;    // of RAM, when it began
  std::int64_t credit_bytes_ = 0;  // that may be written in this turn
  std::optional<ActiveCopy> copy_;

  std::int64_t until_ms_ = 0;   // of the drain
  std::function<void()> done_;  // set while draining
  std::shared_ptr<SsdCopier*> self_ = std::make_shared<SsdCopier*>(this);
  Timer timer_;
};

}  // namespace meridian::edge

#include "edge/store/purge_sweeper.h"

#include <algorithm>
#include <utility>

#include "edge/store/purge_check.h"
#include "edge/store/stored_head.h"
#include "edge/store/stored_object.h"

namespace meridian::edge {
namespace {

// Batches are short and frequent, because the main thread usually takes its core from a worker.
constexpr std::int64_t kSweepTickMs = 1;
// A late batch makes up for at most this time.
constexpr std::int64_t kMaxSweepBacklogMs = 20;
// Polling interval while no sweep is needed.
constexpr std::int64_t kIdleMs = 500;
// Interval for repeating a sweep when no new purge has arrived. A purge stays in the index while an older
// object is cached. A repeated sweep notices when those objects have been evicted.
constexpr std::int64_t kSweepAgainMs = 60'000;

}  // namespace

PurgeSweeper::PurgeSweeper(EventLoop& loop, RamTier& ram, ColdTiers& cold, PurgeIndex& purges,
                           Options options, QueryOldestFetch query_oldest_fetch)
    : loop_(loop),
      ram_(ram),
      cold_(cold),
      purges_(purges),
      options_(options),
      query_oldest_fetch_(std::move(query_oldest_fetch)),
      timer_(loop, [this] { on_sweep_timer(); }) {
  timer_.arm(kIdleMs);
}

PurgeSweeper::~PurgeSweeper() { cancellation_.cancel(); }

void PurgeSweeper::on_sweep_timer() {
  const bool has_new = purges_.newest_purge_seq() > std::max(walked_seq_, purges_.newest_evicted_purge_seq());
  const bool has_old = purges_.record_count() > 0 && loop_.now_ms() - walked_ms_ >= kSweepAgainMs;
  if (!is_scanning_ && !query_pending_ && (has_new || has_old)) begin_scan();
  if (is_scanning_) scan_batch();
  timer_.arm(is_scanning_ ? kSweepTickMs : kIdleMs);
}

// Starts a scan, which also determines the oldest cached object or running fetch. Purges newer than that must
// stay in the index. Fetches that start later can be ignored, because no current purge applies to them.
void PurgeSweeper::begin_scan() {
  walked_seq_ = purges_.newest_purge_seq();
  min_fill_seq_ = std::min(purges_.applied_seq(), min_purge_seq_on_ssd());
  query_pending_ = true;
  query_oldest_fetch_([this, token = cancellation_.token()](std::uint64_t running) {
    if (token.is_cancelled()) return;
    min_fill_seq_ = std::min(min_fill_seq_, running);
    query_pending_ = false;
    is_scanning_ = true;
    last_batch_ms_ = loop_.now_ms();
    object_budget_ = 0;
    timer_.arm(0);
  });
}

void PurgeSweeper::scan_batch() {
  const std::int64_t elapsed_ms = loop_.now_ms() - std::exchange(last_batch_ms_, loop_.now_ms());
  object_budget_ +=
      static_cast<std::int64_t>(options_.objects_per_s) * std::min(elapsed_ms, kMaxSweepBacklogMs) / 1000;
  while (object_budget_ > 0 && is_scanning_) {
    batch_.clear();
    is_scanning_ = ram_.scan_next_batch(scan_cursor_, batch_);
    object_budget_ -= std::ssize(batch_) + 1;
    for (const Ref<const Object>& object : batch_) remove_if_purged(*object);
  }
  batch_.clear();
  if (!is_scanning_) end_scan();
}

void PurgeSweeper::remove_if_purged(const Object& object) {
  const PurgeCheckResult purge_check = check_purges(purges_, object);
  if (purge_check.status == PurgeStatus::kHardPurged)
    return remove_purged(ram_, &cold_, purges_, object, purge_check);
  // Leave slices and markers out of `min_fill_seq_`, because no purge has to stay in the index for them.
  // Slices and encoded variants are purged with their response, and Vary variant lists are never served.
  if (is_slice(object.meta()) || is_vary_index_or_hit_for_miss(object.meta())) return;
  std::uint64_t seq = object.meta().fill_seq;
  if (seq < min_fill_seq_) seq = std::max(seq, parse_edge_only_fields(object).purge_checked_seq);
  min_fill_seq_ = std::min(min_fill_seq_, seq);
}

// Ends the scan, and drops from the index the purges that are older than every cached object, since they can
// no longer match.
//
// SSD is checked at both the start and the end of the scan. An object that moved between SSD and RAM
// meanwhile is thus seen in at least one tier.
void PurgeSweeper::end_scan() {
  ++completed_scans_;
  walked_ms_ = loop_.now_ms();
  min_fill_seq_ = std::min(min_fill_seq_, min_purge_seq_on_ssd());
  if (min_fill_seq_ > purges_.newest_evicted_purge_seq()) purges_.mark_purges_unknown_up_to(min_fill_seq_);
}

std::uint64_t PurgeSweeper::min_purge_seq_on_ssd() const {
  if (!options_.has_ssd) return UINT64_MAX;
  return cold_.ssd() == nullptr ? 0 : cold_.ssd()->min_object_purge_seq();
}

}  // namespace meridian::edge

#include "edge/store/ssd_copier.h"

#include <algorithm>
#include <utility>

#include "edge/store/purge_check.h"
#include "edge/store/stored_object.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kCopyTickMs = 20;
// Polling interval while the SSD tier is not open yet.
constexpr std::int64_t kSsdPollMs = 500;
// Maximum scan steps per event loop iteration.
constexpr std::size_t kStepsInBackground = 1000;
constexpr std::size_t kStepsInDrain = 20'000;
// Maximum body bytes written in one step.
constexpr std::uint64_t kStepBytes = 256 << 10;
// The disk counts as busy above this write backlog. One batch being filled and one being written are normal.
constexpr std::uint64_t kMaxBackgroundBacklogBytes = 3 << 20;
// Maximum write backlog during a drain, which bounds the work left at its deadline.
constexpr std::uint64_t kMaxDrainBacklogBytes = 8 << 20;
// Share of the SSD write budget for background copies; the rest is reserved for RAM evictions.
constexpr double kBudgetShare = 0.5;
constexpr std::int64_t kMinFreshS = 30;
// Minimum remaining lifetime for a copy during a drain, because a restart takes a few seconds.
constexpr std::int64_t kMinServedS = 5;

}  // namespace

bool is_worth_copying_to_ssd(const ObjectMeta& meta, const PurgeCheckResult& purge_check, std::int64_t now_s,
                             CopyPhase when, bool is_outdated) {
  if (purge_check.status == PurgeStatus::kHardPurged || is_hit_for_miss(meta)) return false;
  // Always copy slices and Vary variant lists. They have no lifetime of their own, and are needed as long as
  // their responses are.
  if (is_slice(meta) || (meta.flags & kObjectVaryIndex) != 0) return true;
  if (is_outdated && when == CopyPhase::kDrain) return true;
  // Treat an unknown purge status, as after an upgrade, as unpurged. This is safe, because purges are checked
  // again when the object is read from SSD.
  const bool is_unsure = purge_check.status == PurgeStatus::kUnknown;
  const http::StoredFreshness times =
      stored_freshness(meta, is_unsure ? PurgeCheckResult() : purge_check, now_s);
  if (times.has_flag(http::kStoredNoCache)) return false;
  const std::int64_t fresh_s = times.remaining_ttl_s(now_s);
  if (when == CopyPhase::kBackground) return fresh_s >= kMinFreshS;
  const bool may_be_stale = !times.has_flag(http::kStoredMustRevalidate);
  const std::int64_t stale_s = std::max(times.stale_revalidate_s, times.stale_error_s);
  return fresh_s + (may_be_stale ? stale_s : 0) >= kMinServedS;
}

SsdCopier::SsdCopier(EventLoop& loop, RamTier& ram, ColdTiers& cold, Options options)
    : loop_(loop), ram_(ram), cold_(cold), options_(options), timer_(loop, [this] { on_timer(); }) {
  if (options_.bytes_per_s > 0) timer_.arm(std::min(options_.pause_ms, kSsdPollMs));
}

SsdCopier::~SsdCopier() { cancellation_.cancel(); }

void SsdCopier::resume_background_copying() {
  renew_cancellation_token();
  is_scanning_ = false;
  if (options_.bytes_per_s > 0) timer_.arm(options_.pause_ms);
}

// end_drain() cancels the callbacks of outstanding flushes. This creates a new cancellation token for later
// flushes, while the old callbacks stay cancelled.
void SsdCopier::renew_cancellation_token() {
  if (!cancellation_.is_cancelled()) return;
  cancellation_.cancel_and_reset();
  flushes_ = 0;
}

void SsdCopier::copy_all_remaining(std::int64_t max_ms, std::function<void()> done) {
  if (is_draining()) {
    done_ = [first = std::move(done_), second = std::move(done)] {
      first();
      second();
    };
    return;
  }
  renew_cancellation_token();
  done_ = std::move(done);
  until_ms_ = loop_.now_ms() + max_ms;
  begin_scan();
  timer_.arm(0);
}

void SsdCopier::on_timer() {
  SsdTier* const ssd = cold_.ssd();
  if (is_draining()) return continue_drain(ssd);
  if (ssd == nullptr) return timer_.arm(kSsdPollMs);
  if (!is_scanning_) begin_scan();
  const auto share_bytes = static_cast<std::int64_t>(options_.bytes_per_s) * kCopyTickMs / 1000 + 1;
  credit_bytes_ = std::min(credit_bytes_ + share_bytes, share_bytes);
  continue_scan(*ssd);
  is_scanning_ ? timer_.arm(kCopyTickMs) : flush_ssd_tier(*ssd);
}

// Flushes the SSD tier: copies count as written only once they are on disk.
void SsdCopier::flush_ssd_tier(SsdTier& ssd) {
  ++flushes_;
  ssd.flush([this, &loop = loop_, token = cancellation_.token()](bool is_written) {
    loop.post([this, token, is_written] {
      if (!token.is_cancelled()) on_flushed(is_written);
    });
  });
}

void SsdCopier::on_flushed(bool is_written) {
  // Wait for the last outstanding flush. During a drain, also wait for the running scan, which ends with a
  // flush of its own.
  if (--flushes_ > 0 || (is_draining() && is_scanning_)) return;
  if (is_draining()) return end_drain(is_written);
  if (is_written) ++completed_scans_;
  timer_.arm(options_.pause_ms);
}

void SsdCopier::continue_drain(SsdTier* ssd) {
  if (ssd == nullptr || ssd->are_writes_failing() || loop_.now_ms() >= until_ms_)
    return end_drain(ssd != nullptr && ssd->health_state() == ssd::DiskHealth::State::kOk);
  if (is_scanning_) {
    continue_scan(*ssd);
    if (!is_scanning_) flush_ssd_tier(*ssd);
  }
  timer_.arm(is_scanning_ ? 0 : kCopyTickMs);
}

void SsdCopier::begin_scan() {
  const std::uint64_t evictions = ram_.stats().evictions;
  const bool evicts = evictions != std::exchange(evictions_, evictions);
  is_scanning_ = true;
  frequency_ = EvictionPolicy::kMaxFrequency;
  min_frequency_ = evicts && !is_draining() ? 1 : 0;
  scan_cursor_ = {};
  batch_.clear();
  next_ = 0;
  seen_ = 0;
  kept_bytes_ = 0;
}

void SsdCopier::end_drain(bool is_written) {
  // Stop copying and ignore outstanding flushes. Only resume_background_copying() or another drain restarts
  // it.
  timer_.cancel();
  cancellation_.cancel();
  Counts& counts = this->copy_counts();
  const std::uint64_t objects = is_scanning_ ? ram_.stats().objects : 0;
  counts.left += objects - std::min(objects, seen_) + (copy_ ? 1 : 0);
  if (!is_written) counts.left += std::exchange(counts.written, 0);
  copy_.reset();
  batch_.clear();
  std::exchange(done_, nullptr)();
}

void SsdCopier::continue_scan(SsdTier& ssd) {
  const std::size_t most = is_draining() ? kStepsInDrain : kStepsInBackground;
  for (std::size_t step = 0; step < most && may_write_to_ssd(ssd); ++step) {
    if (copy_) {
      if (!continue_copy()) return;
    } else if (next_ < batch_.size()) {
      ++seen_;
      copy_if_eligible(ssd, batch_[next_++]);
    } else if (!load_next_batch(ssd)) {
      is_scanning_ = false;
      return;
    }
  }
}

bool SsdCopier::load_next_batch(const SsdTier& ssd) {
  batch_.clear();
  next_ = 0;
  // Stop at half the SSD capacity: more would overwrite the hotter objects written first.
  if (frequency_ < min_frequency_ || kept_bytes_ > ssd.capacity_bytes() / 2) return false;
  if (!ram_.scan_next_batch(scan_cursor_, batch_, static_cast<unsigned>(frequency_))) --frequency_;
  return true;
}

bool SsdCopier::may_write_to_ssd(SsdTier& ssd) const {
  if (ssd.health_state() != ssd::DiskHealth::State::kOk) return false;
  if (is_draining()) return ssd.pending_write_bytes() < kMaxDrainBacklogBytes;
  return credit_bytes_ > 0 && ssd.pending_write_bytes() < kMaxBackgroundBacklogBytes &&
         ssd.is_cleaner_idle() && ssd.used_budget_fraction() < kBudgetShare;
}

void SsdCopier::copy_if_eligible(SsdTier& ssd, const Ref<const Object>& object) {
  // Skip objects that another edge owns, or whose body is already on SSD.
  if (object->is_peer_replica() || object->detached_body() != nullptr) return;
  const ObjectMeta& meta = object->meta();
  const bool is_there = !is_slice(meta) && ssd.may_contain(object->key_hash());
  const bool is_copied = is_there && object->is_stored_in_cold_tier();
  const PurgeCheckResult purge_check =
      cold_.purge_index() != nullptr ? check_purges(*cold_.purge_index(), *object) : PurgeCheckResult();
  const CopyPhase when = is_draining() ? CopyPhase::kDrain : CopyPhase::kBackground;
  if (!is_worth_copying_to_ssd(meta, purge_check, loop_.wall_ms() / 1000, when, is_there && !is_copied))
    return;
  const std::uint64_t bytes = object->key().size() + object->head().size() + object->body_size();
  kept_bytes_ += bytes;
  if (is_copied || !is_still_cached(*object)) return;
  if (is_slice(meta)) return copy_slice(ssd, *object, bytes);
  if (!ssd.can_store(object->key(), object->head(), object->body_size())) {
    ++copy_counts().left;
  } else if (charge_write_budget(ssd, bytes)) {
    copy_.emplace(ssd, object);
  }
}

void SsdCopier::copy_slice(SsdTier& ssd, const Object& object, std::uint64_t bytes) {
  const std::optional<SliceForSsd> slice = prepare_slice_for_ssd(ssd, object);
  if (!slice || !charge_write_budget(ssd, bytes)) return;
  credit_bytes_ -= static_cast<std::int64_t>(bytes);
  const bool written = ssd.put_chunks(slice->large, slice->begin, slice->body);
  ++(written ? copy_counts().written : copy_counts().left);
}

bool SsdCopier::charge_write_budget(SsdTier& ssd, std::uint64_t bytes) {
  const bool has_budget = ssd.used_budget_fraction() < 1;
  if (has_budget) {
    ssd.charge_write_budget(bytes);
  } else {
    ++copy_counts().left;
  }
  return has_budget;
}

// Performs one step of the current copy. Returns false if the disk must catch up first.
bool SsdCopier::continue_copy() {
  using Write = SsdFill::WriteResult;
  ActiveCopy& copy = *copy_;
  const Object& object = *copy.object;
  Write written = Write::kDone;
  if (copy.piece < object.body_piece_count()) {
    const SharedBytes piece = object.body_piece(copy.piece);
    const std::uint64_t bytes = std::min<std::uint64_t>(kStepBytes, piece.size - copy.offset);
    written = copy.fill.append(piece.subrange(copy.offset, bytes));
    credit_bytes_ -= static_cast<std::int64_t>(bytes);
    copy.offset += bytes;
    if (copy.offset == piece.size) ++copy.piece, copy.offset = 0;
    if (written != Write::kFailed) return written == Write::kDone;
  } else {
    written = copy.fill.commit([&] { return is_still_cached(object); });
    if (written == Write::kFull) return false;
  }
  if (written == Write::kDone) {
    object.mark_stored_in_cold_tier();
    ++copy_counts().written;
  } else if (!copy.fill.was_superseded()) {
    ++copy_counts().left;
  }
  copy_.reset();
  return true;
}

// Returns true if the object is still cached in RAM and not purged or invalidated.
//
// The SSD log calls this before and after it makes the SSD copy visible. A concurrent removal changes RAM
// first and SSD afterwards. So either the second call returns false, or the removal finds and deletes the SSD
// copy.
bool SsdCopier::is_still_cached(const Object& object) const {
  return ram_.contains_same_object(object) && !cold_.is_hard_purged(object) &&
         !cold_.recent_removals().was_removed_since(primary_key_hash(object.key()),
                                                    object.meta().response_time_s, false);
}

void SsdCopier::report_metrics(stats::MetricSink& to) const {
  const auto set = [&to](std::uint64_t count, std::string_view event) {
    to.report_value(stats::SourcedMetric::kSsdEvents, static_cast<double>(count), {event});
  };
  set(copy_counts(CopyPhase::kBackground).written, "copied");
  set(completed_scans_, "copied-all");
  set(copy_counts(CopyPhase::kDrain).written, "copied-at-drain");
  set(copy_counts(CopyPhase::kDrain).left, "left-at-drain");
}

}  // namespace meridian::edge

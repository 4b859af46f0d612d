#include "edge/store/purge_sweep.h"

#include <algorithm>
#include <utility>

#include "edge/store/judge.h"
#include "edge/store/stored_head.h"
#include "edge/store/stored_object.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kTickMs = 20;
constexpr std::uint64_t kTicksPerS = 1000 / kTickMs;
// Where there is nothing to do, how often it is looked whether there is.
constexpr std::int64_t kIdleMs = 500;
// What was too old to let a purge be forgotten may have gone after so long.
constexpr std::int64_t kSweepAgainMs = 60'000;

}  // namespace

PurgeSweep::PurgeSweep(EventLoop& loop, RamTier& ram, ColdTiers& cold, PurgeIndex& purges, Options options,
                       AskRunning ask_running)
    : loop_(loop),
      ram_(ram),
      cold_(cold),
      purges_(purges),
      options_(options),
      ask_running_(std::move(ask_running)),
      timer_(loop, [this] { tick(); }) {
  timer_.arm(kIdleMs);
}

PurgeSweep::~PurgeSweep() { *self_ = nullptr; }

void PurgeSweep::tick() {
  const bool has_new = purges_.newest_purge() > std::max(walked_seq_, purges_.floor());
  const bool has_old = purges_.records() > 0 && loop_.now_ms() - walked_ms_ >= kSweepAgainMs;
  if (!walking_ && !asking_ && (has_new || has_old)) begin();
  if (walking_) look();
  timer_.arm(walking_ ? kTickMs : kIdleMs);
}

// What comes later than this is asked of an origin, or vouched for, by who has applied as much.
void PurgeSweep::begin() {
  walked_seq_ = purges_.newest_purge();
  least_ = std::min(purges_.applied_seq(), least_of_ssd());
  asking_ = true;
  ask_running_([this, self = self_](std::uint64_t running) {
    if (*self == nullptr) return;
    least_ = std::min(least_, running);
    asking_ = false;
    walking_ = true;
    timer_.arm(0);
  });
}

void PurgeSweep::look() {
  const std::uint64_t most = std::max<std::uint64_t>(options_.objects_per_s / kTicksPerS, 1);
  for (std::uint64_t looked = 0; looked < most && walking_;) {
    batch_.clear();
    walking_ = ram_.walk(place_, batch_);
    looked += batch_.size() + 1;
    for (const Ref<const Object>& object : batch_) look_at(*object);
  }
  batch_.clear();
  if (!walking_) end();
}

void PurgeSweep::look_at(const Object& object) {
  const Judged judged = judge(purges_, object);
  if (judged.verdict == Judgement::kDead) return drop_dead(ram_, &cold_, purges_, object, judged);
  // Slices and forms are judged by their response, and a list of variants holds no answer.
  if (is_slice(object.meta()) || is_marker(object.meta())) return;
  std::uint64_t seq = object.meta().fill_seq;
  if (seq < least_) seq = std::max(seq, edge_fields(object).vouched_seq);
  least_ = std::min(least_, seq);
}

// What was on its way from SSD to memory, or back, was seen at one end or at the other.
void PurgeSweep::end() {
  ++walks_;
  walked_ms_ = loop_.now_ms();
  least_ = std::min(least_, least_of_ssd());
  if (least_ > purges_.floor()) purges_.raise_floor(least_);
}

std::uint64_t PurgeSweep::least_of_ssd() const {
  if (!options_.has_ssd) return UINT64_MAX;
  return cold_.ssd() == nullptr ? 0 : cold_.ssd()->least_fill_seq();
}

}  // namespace meridian::edge

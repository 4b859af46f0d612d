#include "edge/tiers/miss_ratio_curve.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <utility>

#include "lib/base/check.h"

namespace meridian {
namespace {

// The Fenwick tree and the hash table each have this many entries per sampled key.
constexpr std::size_t kSpread = 2;

std::size_t samples_for(std::size_t memory_bytes, std::size_t own_bytes, std::size_t bytes_each) {
  if (memory_bytes <= own_bytes) return 0;
  const std::size_t samples = std::min((memory_bytes - own_bytes) / bytes_each, MissRatioCurve::kMaxSamples);
  // The hash table size must be a power of two.
  return samples < MissRatioCurve::kMinSamples ? 0 : std::bit_floor(samples);
}

}  // namespace

std::size_t MissRatioCurve::bytes_per_sample() {
  return sizeof(SampledKey) + sizeof(HeapEntry) + kSpread * (sizeof(std::uint32_t) + sizeof(std::uint64_t)) +
         1;
}

MissRatioCurve::MissRatioCurve(std::size_t memory_bytes)
    : max_samples_(samples_for(memory_bytes, sizeof(*this), bytes_per_sample())),
      threshold_(max_samples_ == 0 ? 0 : ~std::uint64_t{0}) {
  MutexLock lock(mutex_);
  sampled_keys_.reserve(max_samples_);
  by_hash_.reserve(max_samples_);
  table_.assign(kSpread * max_samples_, kNone);
  sums_.assign(kSpread * max_samples_ + 1, 0);
}

std::size_t MissRatioCurve::footprint_bytes() const {
  return sizeof(*this) + max_samples_ * bytes_per_sample();
}

std::size_t MissRatioCurve::histogram_bucket(double bytes) {
  const double step = (std::log2(std::max(bytes, 1.0)) - kFirstDoubling) * kStepsPerDoubling;
  return static_cast<std::size_t>(std::clamp(std::ceil(step), 0.0, static_cast<double>(kSteps - 1)));
}

std::uint64_t MissRatioCurve::add_samples(std::span<const Sample> samples, std::uint64_t requests) {
  MutexLock lock(mutex_);
  requests_ += static_cast<double>(requests);
  for (const Sample& sample : samples) {
    if (sample.hash < threshold_) record_access(sample);
  }
  if (since_halved_ >= kHalveAfter * max_samples_) halve_weights();
  return threshold_;
}

void MissRatioCurve::record_access(const Sample& sample) {
  const double stands_for = std::ldexp(1.0, 64) / static_cast<double>(threshold_);
  sampled_weight_ += stands_for;
  ++since_halved_;
  const std::size_t at = find_table_slot(sample.hash);
  if (table_[at] == kNone) {
    insert(sample);
    return;
  }
  const std::uint32_t slot = table_[at];
  SampledKey& held = sampled_keys_[slot];
  // Fast path: a hot key is often already the most recently used.
  const bool is_last = held.position == last_position_ && held.bytes == sample.bytes;
  const std::uint64_t between =
      is_last ? 0 : fenwick_prefix_sum(last_position_) - fenwick_prefix_sum(held.position);
  const double distance =
      static_cast<double>(between) * stands_for + static_cast<double>(std::max(sample.bytes, held.bytes));
  weights_[histogram_bucket(distance)] += stands_for;
  if (is_last) return;
  fenwick_add(held.position, 0 - held.bytes);
  held.position = 0;
  mark_most_recent(slot, sample.bytes);
}

void MissRatioCurve::insert(const Sample& sample) {
  auto slot = static_cast<std::uint32_t>(sampled_keys_.size());
  if (sampled_keys_.size() == max_samples_) {
    // The sample is full: drop the highest hash, which becomes the new sampling threshold.
    if (by_hash_.front().hash <= sample.hash) {
      threshold_ = sample.hash;
      return;
    }
    slot = evict_highest_hash();
  } else {
    sampled_keys_.emplace_back();
  }
  sampled_keys_[slot] = {sample.hash, 0, 0};
  table_[find_table_slot(sample.hash)] = slot;
  by_hash_.push_back({sample.hash, slot});
  std::push_heap(by_hash_.begin(), by_hash_.end());
  mark_most_recent(slot, sample.bytes);
}

std::uint32_t MissRatioCurve::evict_highest_hash() {
  const HeapEntry highest = by_hash_.front();
  std::pop_heap(by_hash_.begin(), by_hash_.end());
  by_hash_.pop_back();
  threshold_ = highest.hash;
  fenwick_add(sampled_keys_[highest.slot].position, 0 - sampled_keys_[highest.slot].bytes);
  erase_from_table(find_table_slot(highest.hash));
  return highest.slot;
}

void MissRatioCurve::mark_most_recent(std::uint32_t slot, std::uint64_t bytes) {
  if (last_position_ + 1 == sums_.size()) compact_positions();
  sampled_keys_[slot].bytes = bytes;
  sampled_keys_[slot].position = ++last_position_;
  fenwick_add(last_position_, bytes);
}

void MissRatioCurve::compact_positions() {
  // Skip keys with position 0. That marks a key which mark_most_recent() is about to give a new position.
  std::vector<std::pair<std::uint32_t, std::uint32_t>> order;  // (position, slot) pairs
  order.reserve(sampled_keys_.size());
  for (std::uint32_t slot = 0; slot < sampled_keys_.size(); ++slot) {
    if (sampled_keys_[slot].position != 0) order.emplace_back(sampled_keys_[slot].position, slot);
  }
  std::sort(order.begin(), order.end());
  std::fill(sums_.begin(), sums_.end(), 0);
  last_position_ = 0;
  for (const auto& [position, slot] : order) {
    sampled_keys_[slot].position = ++last_position_;
    fenwick_add(last_position_, sampled_keys_[slot].bytes);
  }
}

void MissRatioCurve::fenwick_add(std::uint32_t position, std::uint64_t bytes) {
  for (std::uint64_t at = position; at < sums_.size(); at += at & (0 - at)) sums_[at] += bytes;
}

std::uint64_t MissRatioCurve::fenwick_prefix_sum(std::uint32_t position) const {
  std::uint64_t sum = 0;
  for (std::uint32_t at = position; at > 0; at &= at - 1) sum += sums_[at];
  return sum;
}

// Returns the table index of `hash`, or the empty slot where it belongs. Indexes by the low bits, because
// sampled hashes share their high bits.
std::size_t MissRatioCurve::find_table_slot(std::uint64_t hash) const {
  std::size_t at = hash & (table_.size() - 1);
  while (table_[at] != kNone && sampled_keys_[table_[at]].hash != hash) at = (at + 1) & (table_.size() - 1);
  return at;
}

// Deletes by shifting displaced entries back into the gap (Knuth, volume 3, section 6.4, algorithm R).
void MissRatioCurve::erase_from_table(std::size_t at) {
  CHECK(table_[at] != kNone);
  const std::size_t mask = table_.size() - 1;
  std::size_t gap = at;
  for (std::size_t next = (at + 1) & mask; table_[next] != kNone; next = (next + 1) & mask) {
    const std::size_t home = sampled_keys_[table_[next]].hash & mask;
    if (((next - home) & mask) < ((next - gap) & mask)) continue;
    table_[gap] = table_[next];
    gap = next;
  }
  table_[gap] = kNone;
}

void MissRatioCurve::halve_weights() {
  for (double& weight : weights_) weight /= 2;
  sampled_weight_ /= 2;
  requests_ /= 2;
  since_halved_ = 0;
}

MissRatioCurve::Curve MissRatioCurve::estimate_miss_ratios(std::span<const std::uint64_t> sizes) const {
  MutexLock lock(mutex_);
  Curve curve;
  curve.requests = requests_;
  curve.samples = sampled_keys_.size();
  curve.rate = static_cast<double>(threshold_) * 0x1p-64;
  if (requests_ < 1 || sampled_weight_ == 0) return curve;
  // Apply the SHARDS-adj correction: count the difference between the real and the estimated number of
  // requests as hits. The difference depends on whether a few hot keys were sampled, and hot keys hit at any
  // cache size.
  const double missing = requests_ - sampled_weight_;
  for (const std::uint64_t size : sizes) {
    const std::size_t last = histogram_bucket(static_cast<double>(size));
    double hits = missing;
    for (std::size_t step = 0; step <= last; ++step) hits += weights_[step];
    curve.points.push_back({size, std::clamp(1 - hits / requests_, 0.0, 1.0)});
  }
  return curve;
}

void MissRatioSampler::add_sample(std::uint64_t hash, std::uint64_t bytes) {
  batch_[count_++] = {hash, bytes};
  if (count_ < kBatch) return;
  threshold_ = curve_.add_samples(batch_, requests_);
  requests_ = 0;
  count_ = 0;
}

}  // namespace meridian

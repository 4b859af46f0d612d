#include "edge/store/tier_report.h"

#include <array>
#include <utility>
#include <vector>

namespace meridian::edge {

using stats::SourcedMetric;

namespace {
constexpr std::string_view kRecovering = "recovering";
}  // namespace

std::string_view name_of(ssd::DiskHealth::State state) {
  switch (state) {
    case ssd::DiskHealth::State::kOk:
      return "ok";
    case ssd::DiskHealth::State::kReadOnly:
      return "read-only";
    case ssd::DiskHealth::State::kOff:
      break;
  }
  return "off";
}

void report_tier_stats(std::string_view tier, const TierStats& stats, stats::MetricSink& to) {
  to.report_value(SourcedMetric::kCacheObjects, static_cast<double>(stats.objects), {tier});
  to.report_value(SourcedMetric::kCacheBytes, static_cast<double>(stats.bytes), {tier});
  to.report_value(SourcedMetric::kCacheCapacity, static_cast<double>(stats.capacity_bytes), {tier});
  to.report_value(SourcedMetric::kCacheLookups, static_cast<double>(stats.hits), {tier, "hit"});
  to.report_value(SourcedMetric::kCacheLookups, static_cast<double>(stats.misses), {tier, "miss"});
  to.report_value(SourcedMetric::kCacheInserts, static_cast<double>(stats.inserts), {tier});
  to.report_value(SourcedMetric::kCacheEvictions, static_cast<double>(stats.evictions), {tier});
  to.report_value(SourcedMetric::kCacheRejections, static_cast<double>(stats.rejections), {tier});
}

void report_miss_ratio(std::string_view tier, const MissRatioCurve& curve, std::uint64_t capacity_bytes,
                       stats::MetricSink& to) {
  constexpr std::array<std::pair<std::string_view, double>, 6> kTimes = {
      {{"0.5", 0.5}, {"1", 1}, {"2", 2}, {"4", 4}, {"8", 8}, {"16", 16}}};
  std::vector<std::uint64_t> sizes;
  sizes.reserve(kTimes.size());
  for (const auto& [text, times] : kTimes) {
    sizes.push_back(static_cast<std::uint64_t>(times * static_cast<double>(capacity_bytes)));
  }
  const MissRatioCurve::Curve now = curve.estimate_miss_ratios(sizes);
  for (std::size_t i = 0; i < now.points.size(); ++i) {
    to.report_value(SourcedMetric::kMissRatioAt, now.points[i].miss_ratio, {tier, kTimes[i].first});
  }
}

void report_ssd(const SsdTier* ssd, bool is_recovering, stats::MetricSink& to) {
  using State = ssd::DiskHealth::State;
  const std::string_view now = ssd != nullptr  ? name_of(ssd->health_state())
                               : is_recovering ? kRecovering
                                               : name_of(State::kOff);
  for (const std::string_view state :
       {name_of(State::kOk), name_of(State::kReadOnly), kRecovering, name_of(State::kOff)})
    to.report_value(SourcedMetric::kSsdState, state == now ? 1 : 0, {state});
  if (ssd == nullptr) return;
  report_tier_stats("ssd", ssd->stats(), to);
  const ssd::SsdCounters& counters = ssd->counters();
  const auto value = [](const ssd::SsdCounters::Count& count) {
    return static_cast<double>(count.load(std::memory_order_relaxed));
  };
  const std::pair<std::string_view, const ssd::SsdCounters::Count&> events[] = {
      {"bad-record", counters.bad_records},   {"dead-record", counters.dead_records},
      {"read-error", counters.read_errors},   {"write-error", counters.write_errors},
      {"sync-error", counters.sync_errors},   {"slow-read", counters.slow_reads},
      {"shed-read", counters.shed_reads},     {"shed-write", counters.shed_writes},
      {"queued-read", counters.queued_reads}, {"stalled-read", counters.stalled_reads}};
  for (const auto& [event, count] : events) to.report_value(SourcedMetric::kSsdEvents, value(count), {event});
  const WriteAdmission::Counts admission = ssd->admission_counts();
  to.report_value(SourcedMetric::kSsdEvents, static_cast<double>(admission.refused_by_policy),
                  {"refused-by-policy"});
  to.report_value(SourcedMetric::kSsdEvents, static_cast<double>(admission.refused_by_budget),
                  {"refused-by-budget"});
  to.report_value(SourcedMetric::kSsdBytes, value(counters.put_bytes), {"put"});
  to.report_value(SourcedMetric::kSsdBytes, value(counters.written_bytes), {"written"});
  to.report_value(SourcedMetric::kSsdBytes, value(counters.reinserted_bytes), {"reinserted"});
  to.report_value(SourcedMetric::kSsdBytes, value(counters.read_bytes), {"read"});
  to.report_value(SourcedMetric::kSsdChunks, value(counters.chunk_hits), {"hit"});
  to.report_value(SourcedMetric::kSsdChunks, value(counters.chunk_misses), {"miss"});
  to.report_value(SourcedMetric::kSsdIndexBytes, static_cast<double>(ssd->index_memory_bytes()));
  to.report_value(SourcedMetric::kSsdMemory, static_cast<double>(ssd->used_read_buffer_bytes()), {"read"});
  to.report_value(SourcedMetric::kSsdMemory, static_cast<double>(ssd->pending_write_bytes()), {"write"});
}

void report_purges(const PurgeIndex& purges, std::uint64_t era, stats::MetricSink& to) {
  const auto value = [](std::uint64_t number) { return static_cast<double>(number); };
  const auto entry = [&](std::uint64_t number) { return value(number - std::min(number, era)); };
  to.report_value(SourcedMetric::kPurgeApplied, value(purges.applied_purge_count()));
  to.report_value(SourcedMetric::kPurgeSeq, entry(purges.applied_seq()), {"applied"});
  to.report_value(SourcedMetric::kPurgeSeq, entry(purges.newest_evicted_purge_seq()), {"floor"});
  to.report_value(SourcedMetric::kPurgeRecords, value(purges.record_count()));
  to.report_value(SourcedMetric::kPurgeBytes, value(purges.footprint_bytes()));
  to.report_value(SourcedMetric::kPurgeOverflows, value(purges.record_limit_overflow_count()));
  to.report_value(SourcedMetric::kPurgeDropped, value(purges.purged_object_count()));
  to.report_value(SourcedMetric::kPurgeDroppedBytes, value(purges.purged_object_bytes()));
}

}  // namespace meridian::edge

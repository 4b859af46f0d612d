#include "control-plane/leader/name_server_votes.h"

#include <utility>

#include "lib/verdicts/observer_report.h"

namespace meridian::control {
namespace {

constexpr std::size_t kMaxVoteEntries = 256;

}  // namespace

bool NameServerVotes::Entry::has_expired_at(std::int64_t now_ms) const {
  return verdicts::has_expired(report.view, delay.age_ms(now_ms));
}

bool NameServerVotes::store(const std::string& key, Entry entry) {
  if (entries_.size() >= kMaxVoteEntries && !entries_.contains(key)) return false;
  Entry& known = entries_[key];
  return std::exchange(known, std::move(entry)).report != known.report;
}

bool NameServerVotes::record(wire::NameServerHealthReport report, std::int64_t sent_ms, std::int64_t now_ms) {
  // An expired report stays until its place is needed, because it dates the next one.
  if (entries_.size() >= kMaxVoteEntries)
    std::erase_if(entries_, [&](const auto& each) { return each.second.has_expired_at(now_ms); });
  const std::string sender = report.observer;
  ReportDelay delay = entries_.contains(sender) ? entries_.at(sender).delay : ReportDelay();
  delay.record(sent_ms, now_ms);
  bool has_changed = false;
  // A neighbour's copy must not replace the direct report, which may be newer.
  for (wire::NameServerHealthReport& each : std::exchange(report.neighbours, {})) {
    const std::string key = "~" + each.observer;
    if (!entries_.contains(key) || delay.age_ms(now_ms) <= entries_.at(key).delay.age_ms(now_ms))
      has_changed = store(key, {std::move(each), delay}) || has_changed;
  }
  return store(sender, {std::move(report), delay}) || has_changed;
}

std::vector<wire::RelayedReport> NameServerVotes::current_reports(std::int64_t now_ms) const {
  std::vector<wire::RelayedReport> reports;
  for (const auto& [key, entry] : entries_) {
    if (!entry.has_expired_at(now_ms))
      reports.push_back({entry.report.observer, entry.report.region, entry.report.view, false,
                         static_cast<std::uint64_t>(entry.delay.age_ms(now_ms))});
  }
  return reports;
}

}  // namespace meridian::control

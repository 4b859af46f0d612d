#include "lib/probe/edge_views.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "lib/base/hash.h"
#include "lib/health/fault_reasons.h"
#include "lib/wire/names.h"

namespace meridian::probe {
namespace {

// The vote counter distinguishes only these reasons.
void generalize_reason(std::string& why) {
  if (!why.empty() && why != health::kLossReason)
    why = why.starts_with(health::kNoAnswerReason) ? health::kNoAnswerReason
          : why.starts_with(health::kSlowReason)   ? "took too long"
                                                   : "wrong answers";
}

std::string site_name_hash(std::string_view name) { return std::to_string(hash_bytes(name)); }

// Drops the faults of unknown sites.
void restore_site_names(std::vector<wire::AddressFault>& faults, const ProbedSiteIndex::Sites& sites) {
  std::map<std::string, std::string> names;  // by hash
  for (const wire::AddressFault& fault : faults) {
    if (!fault.site.empty()) names.try_emplace(fault.site);
  }
  if (names.empty()) return;
  for (const health::SiteProbeSettings& site : sites) {
    if (const auto found = names.find(site_name_hash(site.name)); found != names.end())
      found->second = site.name;
  }
  std::erase_if(faults, [&](const auto& each) { return !each.site.empty() && names[each.site].empty(); });
  for (wire::AddressFault& fault : faults) fault.site = names[fault.site];
}

std::optional<EdgeViews::View> parse_public_view(std::string_view line) {
  const Result<wire::Json> json = wire::Json::parse(line);
  const wire::Json* const edge = json ? json->find("edge") : nullptr;
  const wire::Json* const sight = json ? json->find("sight") : nullptr;
  if (edge == nullptr || sight == nullptr || !wire::is_edge_name(edge->text())) return std::nullopt;
  Result<wire::ObserverHealthReport> report = wire::parse_health_view(*sight);
  if (!report) return std::nullopt;
  return EdgeViews::View{edge->text(), {}, *std::move(report)};
}

}  // namespace

std::string serialize_public_view(std::string_view edge, wire::ObserverHealthReport view) {
  for (wire::HealthObservation& seen : view.regions) {
    generalize_reason(seen.why);
    if (!seen.faults) continue;
    for (wire::AddressFault& fault : *seen.faults) {
      generalize_reason(fault.why);
      if (!fault.site.empty()) fault.site = site_name_hash(fault.site);
    }
  }
  std::string line;
  wire::JsonWriter writer(line);
  write(view, writer.begin_object().key("edge").string(edge).key("sight"));
  writer.end_object();
  return line.size() <= kMaxEdgeViewBytes ? line : std::string();
}

bool EdgeViews::Entry::has_expired(std::int64_t now_ms) const {
  const auto interval_ms = static_cast<std::int64_t>(view.report.next_report_within_ms);
  return now_ms - view.received_ms > kLifetimeIntervals * interval_ms;
}

void EdgeViews::record(const std::string& region, std::string_view line, const ProbedSiteIndex::Sites& sites,
                       std::int64_t interval_ms, std::int64_t now_ms) {
  if (line.empty() || line.size() > kMaxEdgeViewBytes) return;
  MutexLock lock(mutex_);
  std::vector<Entry>& entries = by_region_[region];
  std::erase_if(entries, [now_ms](const Entry& each) { return each.has_expired(now_ms); });
  auto entry = std::ranges::find(entries, line, &Entry::line);
  if (entry == entries.end()) {
    std::optional<View> view = parse_public_view(line);
    if (!view) return;
    std::erase_if(entries, [&](const Entry& each) { return each.view.edge == view->edge; });
    if (entries.size() == kMaxEdgesPerRegion) return;
    view->region = region;
    for (wire::HealthObservation& seen : view->report.regions) {
      if (seen.faults) restore_site_names(*seen.faults, sites);
    }
    entry = entries.insert(entries.end(), {std::string(line), *std::move(view)});
  }
  entry->view.report.next_report_within_ms = static_cast<std::uint64_t>(interval_ms);
  entry->view.received_ms = now_ms;
}

std::vector<EdgeViews::View> EdgeViews::recent_views(std::int64_t now_ms) const {
  MutexLock lock(mutex_);
  std::vector<View> views;
  for (const auto& [region, entries] : by_region_) {
    for (const Entry& entry : entries) {
      if (!entry.has_expired(now_ms)) views.push_back(entry.view);
    }
  }
  return views;
}

}  // namespace meridian::probe

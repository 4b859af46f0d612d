#include "control-plane/log/region_verdicts.h"

#include <algorithm>
#include <utility>

namespace meridian::control {

const VerdictRecord* RegionVerdicts::find(std::string_view region) const {
  const auto found = regions_->find(region);
  return found == regions_->end() ? nullptr : &found->second;
}

void RegionVerdicts::store_verdict(VerdictRecord verdict) {
  auto& regions = regions_.mutable_value();
  std::string region = verdict.verdict.region;
  regions.insert_or_assign(std::move(region), std::move(verdict));
  if (regions.size() <= kMaxRegions) return;
  regions.erase(std::min_element(regions.begin(), regions.end(),
                                 [](const auto& a, const auto& b) { return a.second.seq < b.second.seq; }));
}

bool RegionVerdicts::apply(const LogEntry& entry) {
  const Result<wire::Json> json = wire::Json::parse(entry.payload);
  Result<wire::RegionHealthVerdict> verdict = json ? wire::parse_verdict(*json) : Failure(json.error());
  if (!verdict) return false;
  static const VerdictRecord kNeverLost;
  const VerdictRecord* const found = find(verdict->region);
  const VerdictRecord& previous = found != nullptr ? *found : kNeverLost;
  const std::int64_t since_ms =
      verdict->differs_only_in_faults(previous.verdict) ? previous.since_ms : entry.time_ms;
  store_verdict({*std::move(verdict), entry.seq, since_ms});
  return true;
}

void RegionVerdicts::write_json_array(wire::JsonWriter& to) const {
  to.begin_array();
  for (const auto& [region, kept] : *regions_) {
    to.begin_object();
    write_members(kept.verdict, to);
    to.key("seq").number(kept.seq).key("since_ms").integer(kept.since_ms).end_object();
  }
  to.end_array();
}

void RegionVerdicts::read_json_array(std::string_view name, wire::JsonObjectReader& fields) {
  const wire::Json* const list = fields.read_array(name, kMaxRegions);
  for (std::size_t i = 0; list != nullptr && i < list->items().size(); ++i) {
    const wire::Json& item = list->items()[i];
    Result<wire::RegionHealthVerdict> verdict = wire::parse_verdict(item);
    wire::JsonObjectReader members(item, std::string(name));
    members.allow_unknown();
    const std::uint64_t seq = members.read_number("seq");
    const std::int64_t since_ms = members.read_time_ms("since_ms");
    if (!verdict || !members.finish_validation())
      return fields.report_invalid(name, "has a malformed verdict");
    store_verdict({*std::move(verdict), seq, since_ms});
  }
}

}  // namespace meridian::control

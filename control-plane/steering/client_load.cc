#include "control-plane/steering/client_load.h"

#include <algorithm>
#include <cmath>
#include <optional>
#include <utility>

#include "control-plane/steering/steering_model.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::control::steering {
namespace {

constexpr double kMinuteMs = 60'000;
constexpr double kDayMs = 24 * 60 * kMinuteMs;
constexpr double kSmoothMs = 5 * kMinuteMs;
constexpr double kForgetMs = 7 * kDayMs;
// Minimum number of RTT samples. Fewer are unreliable, because GeoIP data misplaces some clients.
constexpr double kMinRttSamples = 30;
// RTTs are rounded to this step, so that small fluctuations have no effect.
constexpr double kStepMs = 5;

constexpr std::size_t kMaxTextBytes = 96 * 1024;

}  // namespace

void ClientLoad::add_traffic(std::string_view region, std::span<const wire::AreaTraffic> counted) {
  for (const wire::AreaTraffic& each : counted) {
    const auto area = geo::find_area(each.area);
    if (!area) continue;  // Skip an area name that this release does not know.
    loads_[*area].counted += static_cast<double>(each.requests);
    if (each.round_trips == 0) continue;
    auto rtts = rtts_.find(region);
    if (rtts == rtts_.end())
      rtts = rtts_.emplace(region, std::vector<RttSamples>(geo::all_areas().size())).first;
    rtts->second[*area].count += static_cast<double>(each.round_trips);
    rtts->second[*area].sum_ms += static_cast<double>(each.round_trips_us) / 1000;
  }
}

void ClientLoad::update_averages(std::int64_t now_ms) {
  const auto passed_ms = static_cast<double>(now_ms - std::exchange(updated_ms_, now_ms));
  const bool has_counts =
      std::any_of(loads_.begin(), loads_.end(), [](const AreaLoad& each) { return each.counted > 0; });
  if (since_ms_ == 0 && has_counts) since_ms_ = now_ms;
  // On the first call, or after a clock jump, the period covered by the counts is unknown.
  const bool is_known = passed_ms > 0 && passed_ms < kDayMs;
  const double fresh = is_known ? 1 - std::exp(-passed_ms / kSmoothMs) : 0;
  const double kept = is_known ? std::exp(-passed_ms / kForgetMs) : 1;
  for (AreaLoad& each : loads_) {
    const double counted = std::exchange(each.counted, 0);
    if (is_known) each.smoothed += (counted * 1000 / passed_ms - each.smoothed) * fresh;
    each.held = std::max(each.held * kept, each.smoothed);
  }
  for (auto& [region, rtts] : rtts_) {
    for (RttSamples& rtt : rtts) rtt.count *= kept, rtt.sum_ms *= kept;
  }
}

void ClientLoad::apply_to_snapshot(SteeringSnapshot& to) const {
  if (empty()) return;
  const double estimated = std::clamp(1 - static_cast<double>(to.now_ms - since_ms_) / kDayMs, 0.0, 1.0);
  for (std::size_t area = 0; area < loads_.size(); ++area) {
    double sum = 0;
    for (const SiteClass& each : to.classes) sum += each.demand[area];
    const double load = std::max(loads_[area].held, sum * estimated);
    // Load is measured per area, not per site, so split it among the site classes in their existing
    // proportions.
    for (SiteClass& each : to.classes)
      each.demand[area] =
          sum > 0 ? each.demand[area] / sum * load : load / static_cast<double>(to.classes.size());
  }
  to.latencies = compute_area_rtts(to);
}

// Returns the RTT from each measured geographic area to each region. Pairs without a measurement use an
// estimate.
//
// Measured RTTs include the client's access network, but estimates do not. So the area's access delay
// (measured minus estimated RTT) is added to its estimates. Otherwise a region would look slower as soon as
// it served clients and was measured.
std::vector<MeasuredLatency> ClientLoad::compute_area_rtts(const SteeringSnapshot& to) const {
  const SteeringModel world(to);
  std::vector<MeasuredLatency> all;
  for (std::size_t i = 0; i < world.area_count(); ++i) {
    const auto area = static_cast<geo::AreaId>(i);
    std::vector<std::optional<double>> measured;
    std::optional<double> addition;
    for (const SteeringModel::RegionId region : world.regions_by_rtt(area)) {
      const auto known = rtts_.find(world.regions()[region]->name);
      const bool is_known = known != rtts_.end() && known->second[i].count >= kMinRttSamples;
      measured.push_back(is_known ? std::optional(known->second[i].sum_ms / known->second[i].count)
                                  : std::nullopt);
      // Compute the area's access network delay (`addition`) once, from the nearest region that has
      // measurements: its measured RTT minus its estimated RTT.
      if (is_known && !addition)
        addition = std::max(0.0, *measured.back() - std::max(0.0, world.rtt_cost_ms(region, area)));
    }
    if (!addition) continue;
    for (std::size_t j = 0; j < measured.size(); ++j) {
      const SteeringModel::RegionId region = world.regions_by_rtt(area)[j];
      const double ms = measured[j].value_or(std::max(0.0, world.rtt_cost_ms(region, area)) + *addition);
      all.push_back({world.regions()[region]->name, area, std::round(ms / kStepMs) * kStepMs});
    }
  }
  return all;
}

std::string ClientLoad::to_text() const {
  std::string text;
  wire::JsonWriter to(text);
  // Store values multiplied by 1000, because this JSON format has only integers.
  const auto whole = [](double number) { return static_cast<std::uint64_t>(std::llround(number * 1000)); };
  std::vector<wire::AreaTraffic> loads;
  for (std::size_t i = 0; i < loads_.size(); ++i) {
    if (whole(loads_[i].held) > 0)
      loads.push_back({std::string(geo::all_areas()[i].name), whole(loads_[i].held), 0, 0});
  }
  to.begin_object()
      .key("since_ms")
      .integer(since_ms_)
      .key("areas")
      .string(wire::serialize_area_traffic(loads));
  to.key("ways").begin_array();
  for (const auto& [region, rtts] : rtts_) {
    std::vector<wire::AreaTraffic> known;
    for (std::size_t i = 0; i < rtts.size(); ++i) {
      if (rtts[i].count < kMinRttSamples) continue;
      known.push_back({std::string(geo::all_areas()[i].name), 0, static_cast<std::uint64_t>(rtts[i].count),
                       whole(rtts[i].sum_ms)});
    }
    const std::string areas = wire::serialize_area_traffic(known);
    if (known.empty() || text.size() + areas.size() > kMaxTextBytes) continue;
    to.begin_object().key("region").string(region).key("areas").string(areas).end_object();
  }
  to.end_array().end_object();
  return text;
}

Result<ClientLoad> ClientLoad::parse(std::string_view text) {
  const Result<wire::Json> json = wire::Json::parse(text);
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "load");
  fields.allow_unknown();
  ClientLoad load;
  load.since_ms_ = fields.read_time_ms("since_ms");
  const auto areas = wire::parse_area_traffic(fields.read_string("areas", 0, kMaxTextBytes));
  if (!areas) fields.report_invalid("areas", "is malformed");
  const wire::Json* const rtts = fields.read_array("ways", meridian::steering::kMaxRegions);
  if (auto read = fields.finish_validation(); !read) return Failure(read.error());
  for (const wire::AreaTraffic& each : *areas) {
    if (const auto area = geo::find_area(each.area))
      load.loads_[*area].held = static_cast<double>(each.requests) / 1000;
  }
  for (const wire::Json& rtt : rtts->items()) {
    wire::JsonObjectReader members(rtt, "load.ways");
    members.allow_unknown();
    const std::string region = members.read_string("region", 1, 255);
    const auto known = wire::parse_area_traffic(members.read_string("areas", 1, kMaxTextBytes));
    if (!known) members.report_invalid("areas", "is malformed");
    if (auto read = members.finish_validation(); !read) return Failure(read.error());
    load.add_traffic(region, *known);
  }
  for (AreaLoad& each : load.loads_) each.counted = 0;
  return load;
}

}  // namespace meridian::control::steering

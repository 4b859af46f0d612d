#include "lib/wire/rollout_plan.h"

#include <algorithm>

#include "lib/wire/json_object_reader.h"
#include "lib/wire/parameters.h"

namespace meridian::wire {
namespace {

Failure invalid(std::string sentence) {
  return fail(ErrorCode::kInvalid, ErrorSource::kClient, std::move(sentence));
}

std::string member_path(const std::string& path, std::string_view name) {
  return path.empty() ? std::string(name) : path + "." + std::string(name);
}

bool is_stage_text(const std::string& text) { return !text.empty() && text.size() <= kMaxStageTextBytes; }

// Parses a duration such as "60s", "5m", "1h" or "500ms".
Result<std::int64_t> parse_wait(std::string_view text) {
  constexpr std::pair<std::string_view, std::uint64_t> kUnits[] = {
      {"ms", 1}, {"s", 1000}, {"m", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
  for (const auto& [unit, ms] : kUnits) {
    if (!text.ends_with(unit)) continue;
    const auto number = parse_number(text.substr(0, text.size() - unit.size()));
    if (number && *number <= static_cast<std::uint64_t>(kMaxStageWaitMs) / ms)
      return static_cast<std::int64_t>(*number * ms);
  }
  return invalid("wait is a duration such as 60s or 5m, at most 7d");
}

}  // namespace

bool RolloutStage::includes_edge(std::string_view region, std::span<const Label> edge_labels) const {
  if (!regions.empty() && std::find(regions.begin(), regions.end(), region) == regions.end()) return false;
  return std::all_of(labels.begin(), labels.end(), [&](const Label& label) {
    return std::find(edge_labels.begin(), edge_labels.end(), label) != edge_labels.end();
  });
}

void write(const RolloutStage& stage, JsonWriter& to) {
  to.begin_object();
  if (!stage.regions.empty()) {
    to.key("regions").begin_array();
    for (const std::string& region : stage.regions) to.string(region);
    to.end_array();
  }
  if (!stage.labels.empty()) {
    to.key("labels").begin_object();
    for (const auto& [name, value] : stage.labels) to.key(name).string(value);
    to.end_object();
  }
  to.key("wait_ms").integer(stage.wait_ms).end_object();
}

Result<RolloutStage> parse_rollout_stage(const Json& json, const std::string& path) {
  JsonObjectReader fields(json, path);
  RolloutStage stage;
  if (fields.has_member("regions")) {
    const Json* const regions = fields.read_array("regions", kMaxStageTerms);
    for (std::size_t i = 0; regions != nullptr && i < regions->items().size(); ++i) {
      const Json& region = regions->items()[i];
      if (!region.is_kind(Json::Kind::kString) || !is_stage_text(region.text()))
        fields.report_invalid("regions", "must be names of regions");
      stage.regions.push_back(region.text());
    }
  }
  if (fields.has_member("labels")) {
    const Json* const labels = fields.read_object("labels");
    for (std::size_t i = 0; labels != nullptr && i < labels->items().size(); ++i) {
      const Json& value = labels->items()[i];
      if (!value.is_kind(Json::Kind::kString) || value.text().size() > kMaxStageTextBytes ||
          !is_stage_text(labels->member_names()[i]) || i == kMaxStageTerms)
        fields.report_invalid("labels", "must be names, each with a string as its value");
      stage.labels.emplace_back(labels->member_names()[i], value.text());
    }
  }
  stage.wait_ms = static_cast<std::int64_t>(
      fields.read_number_or("wait_ms", 0, static_cast<std::uint64_t>(kMaxStageWaitMs)));
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return stage;
}

void write(const RolloutPlan& plan, JsonWriter& to) {
  to.begin_object().key("stages").begin_array();
  for (const RolloutStage& stage : plan.stages) write(stage, to);
  to.end_array().key("error_budget_ppm").number(plan.error_budget_ppm);
  to.key("least_requests").number(plan.min_requests);
  to.key("apply_timeout_ms").integer(plan.apply_timeout_ms).end_object();
}

Result<RolloutPlan> parse_rollout_plan(const Json& json, const std::string& path) {
  JsonObjectReader fields(json, path);
  RolloutPlan plan;
  const Json* const stages = fields.read_array("stages", kMaxStages);
  for (std::size_t i = 0; stages != nullptr && i < stages->items().size(); ++i) {
    Result<RolloutStage> stage =
        parse_rollout_stage(stages->items()[i], member_path(path, "stages[" + std::to_string(i) + "]"));
    if (!stage) return Failure(stage.error());
    plan.stages.push_back(*std::move(stage));
  }
  if (stages != nullptr && (plan.stages.empty() || !plan.stages.back().includes_all_edges()))
    fields.report_invalid("stages", "must end with a stage of all edges");
  plan.error_budget_ppm = fields.read_number_or("error_budget_ppm", plan.error_budget_ppm, 1'000'000);
  plan.min_requests = fields.read_number_or("least_requests", plan.min_requests, 1'000'000'000);
  plan.apply_timeout_ms = static_cast<std::int64_t>(
      fields.read_number_or("apply_timeout_ms", static_cast<std::uint64_t>(plan.apply_timeout_ms),
                            static_cast<std::uint64_t>(kMaxStageWaitMs)));
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return plan;
}

Result<RolloutStage> parse_rollout_stage_option(std::string_view text) {
  RolloutStage stage;
  bool says_all = false;
  while (!text.empty()) {
    const std::string_view term = text.substr(0, text.find(','));
    text.remove_prefix(std::min(term.size() + 1, text.size()));
    const std::size_t equals = std::min(term.find('='), term.size());
    const std::string_view name = term.substr(0, equals);
    const std::string value(term.substr(std::min(equals + 1, term.size())));
    if (term == "all") {
      says_all = true;
    } else if (name == "region" && is_stage_text(value)) {
      stage.regions.push_back(value);
    } else if (name == "label" && value.find(':') != std::string::npos && value.find(':') > 0) {
      const std::size_t colon = value.find(':');
      stage.labels.emplace_back(value.substr(0, colon), value.substr(colon + 1));
    } else if (name == "wait") {
      const Result<std::int64_t> wait_ms = parse_wait(value);
      if (!wait_ms) return Failure(wait_ms.error());
      stage.wait_ms = *wait_ms;
    } else {
      return invalid(
          "a stage is `all`, or any number of region=NAME and label=NAME:VALUE; either may have wait=60s");
    }
  }
  if (says_all != stage.includes_all_edges())
    return invalid(says_all ? "a stage of all edges cannot also name a region or a label"
                            : "a stage must name all, a region or a label");
  return stage;
}

std::string describe_stage(const RolloutStage& stage) {
  if (stage.includes_all_edges()) return "all";
  std::string text;
  const auto next = [&text](std::string_view kind) -> std::string& {
    return text.append(text.empty() ? "" : ", ").append(kind);
  };
  for (const std::string& region : stage.regions) next("region ").append(region);
  for (const auto& [name, value] : stage.labels) next("label ").append(name).append("=").append(value);
  return text;
}

}  // namespace meridian::wire

#include "lib/wire/fleet_config.h"

#include <algorithm>

#include "lib/base/digest.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::wire {
namespace {

void write_document(const FleetConfigVersion& document, JsonWriter& to) {
  to.key("version").number(document.version).key("digest").string(document.digest);
  to.key("text").string(*document.text);
}

FleetConfigVersion parse_document(JsonObjectReader& fields) {
  FleetConfigVersion document;
  document.version = fields.number("version");
  document.digest = fields.text("digest", kDigestBytes, kDigestBytes);
  document.text = std::make_shared<const std::string>(fields.text("text", 0, kMaxDocumentBytes));
  // Reject a configuration that was corrupted in transit or on disk.
  if (fields.ok() && sha256_hex(*document.text) != document.digest)
    fields.report_invalid("text", "does not match its digest");
  return document;
}

}  // namespace

bool FleetConfig::handles_entry_kind(std::string_view kind) {
  return kind == "config" || kind == "config-part" || kind == "rollout";
}

const FleetConfigVersion* FleetConfig::version_for_edge(std::string_view region,
                                                        std::span<const Label> labels) const {
  if (rollout_) {
    for (std::size_t i = 0; i <= rollout_->stage; ++i) {
      if (rollout_->plan.stages[i].includes_edge(region, labels)) return &rollout_->document;
    }
  }
  return stable();
}

bool FleetConfig::apply(std::string_view kind, const Json& payload) {
  if (kind == "config-part") {
    const Result<ConfigPart> part = parse_config_part(payload);
    return part && apply(*part);
  }
  if (kind == "config") {
    const Result<ConfigEntry> entry = parse_config_entry(payload);
    return entry && apply(*entry);
  }
  const Result<RolloutEntry> entry =
      kind == "rollout" ? parse_rollout_entry(payload) : fail(ErrorCode::kInvalid, ErrorSource::kClient, "");
  return entry && apply(*entry);
}

bool FleetConfig::apply(const ConfigPart& part) {
  const auto found = std::find_if(pending_.begin(), pending_.end(),
                                  [&](const auto& pending) { return pending->digest == part.digest; });
  const bool is_first = part.part == 0;
  if (!is_first && (found == pending_.end() || (*found)->pieces != part.part)) return false;
  PartialConfig next = is_first ? PartialConfig{part.digest, 0, ""} : **found;
  next.text += part.text;
  ++next.pieces;
  if (next.text.size() > kMaxDocumentBytes) return false;
  if (found != pending_.end()) pending_.erase(found);
  pending_.push_back(std::make_shared<const PartialConfig>(std::move(next)));
  if (pending_.size() > kMaxPending) pending_.erase(pending_.begin());
  return true;
}

std::optional<FleetConfigVersion> FleetConfig::assemble_chunks(const ConfigEntry& entry) const {
  std::string text;
  if (entry.parts > 0) {
    const auto found = std::find_if(pending_.begin(), pending_.end(),
                                    [&](const auto& pending) { return pending->digest == entry.digest; });
    if (found == pending_.end() || (*found)->pieces != entry.parts) return std::nullopt;
    text = (*found)->text;
  }
  text += entry.text;
  if (text.size() > kMaxDocumentBytes || sha256_hex(text) != entry.digest) return std::nullopt;
  return FleetConfigVersion{entry.version, entry.digest,
                            std::make_shared<const std::string>(std::move(text))};
}

bool FleetConfig::apply(const ConfigEntry& entry) {
  if (entry.version != version_ + 1 || entry.plan.stages.empty()) return false;
  const bool is_rollback = entry.restores != 0;
  // Only one version may be rolled out at a time. The exception is a halted roll-out with nothing to roll
  // back to, which only a new version can end.
  const bool is_dead_end = rollout_ && rollout_->is_halted && !stable_;
  if (is_rollback && (entry.restores >= entry.version || !entry.plan.stages.front().includes_all_edges()))
    return false;
  if (!is_rollback && rollout_ && !is_dead_end) return false;
  std::optional<FleetConfigVersion> document = assemble_chunks(entry);
  if (!document) return false;
  version_ = entry.version;
  // Drop other partly received configurations, which would now be rejected.
  pending_.clear();
  if (is_rollback) {
    stable_ = std::move(document);
    rollout_.reset();
    return true;
  }
  rollout_ = Rollout{*std::move(document), entry.plan, 0, false, "", entry.baseline_ppm};
  return true;
}

bool FleetConfig::apply(const RolloutEntry& entry) {
  if (!rollout_ || entry.version != rollout_->document.version) return false;
  const bool is_last = rollout_->stage + 1 == rollout_->plan.stages.size();
  switch (entry.step) {
    case RolloutStep::kStage:
      if (rollout_->is_halted || is_last || entry.stage != rollout_->stage + 1) return false;
      rollout_->stage = entry.stage;
      if (entry.baseline_ppm) rollout_->baseline_ppm = entry.baseline_ppm;
      return true;
    case RolloutStep::kHalt:
      if (rollout_->is_halted) return false;
      rollout_->is_halted = true;
      rollout_->why = entry.why;
      return true;
    case RolloutStep::kResume:
      if (!rollout_->is_halted) return false;
      rollout_->is_halted = false;
      rollout_->why.clear();
      return true;
    case RolloutStep::kFinish:
      break;
  }
  if (rollout_->is_halted || !is_last) return false;
  stable_ = rollout_->document;
  rollout_.reset();
  return true;
}

void FleetConfig::write(JsonWriter& to) const {
  to.begin_object().key("version").number(version_);
  if (stable_) {
    to.key("stable").begin_object();
    write_document(*stable_, to);
    to.end_object();
  }
  if (rollout_) {
    to.key("rollout").begin_object();
    write_document(rollout_->document, to);
    to.key("stage").number(rollout_->stage).key("plan");
    wire::write(rollout_->plan, to);
    if (rollout_->is_halted) to.key("halted").string(rollout_->why);
    if (rollout_->baseline_ppm) to.key("baseline_ppm").number(*rollout_->baseline_ppm);
    to.end_object();
  }
  if (!pending_.empty()) {
    to.key("pending").begin_array();
    for (const auto& pending : pending_) {
      to.begin_object().key("digest").string(pending->digest).key("pieces").number(pending->pieces);
      to.key("text").string(pending->text).end_object();
    }
    to.end_array();
  }
  to.end_object();
}

Result<FleetConfig> FleetConfig::parse(const Json& json) {
  JsonObjectReader fields(json, "config");
  FleetConfig config;
  config.version_ = fields.number("version");
  const auto take = [&fields](Result<void> finished) {
    if (!finished) fields.report_invalid("", finished.error().context);
  };
  if (fields.has("stable")) {
    if (const Json* const stable = fields.object("stable")) {
      JsonObjectReader inner(*stable, "config.stable");
      config.stable_ = parse_document(inner);
      take(inner.finish());
    }
  }
  if (fields.has("rollout")) {
    if (const Json* const rollout = fields.object("rollout")) {
      JsonObjectReader inner(*rollout, "config.rollout");
      Rollout& to = config.rollout_.emplace();
      to.document = parse_document(inner);
      to.stage = inner.number("stage", kMaxStages);
      to.is_halted = inner.has("halted");
      if (to.is_halted) to.why = inner.text("halted", 0, kMaxMessageBytes);
      if (inner.has("baseline_ppm")) to.baseline_ppm = inner.number("baseline_ppm");
      if (const Json* const plan = inner.object("plan")) {
        Result<RolloutPlan> parsed = parse_rollout_plan(*plan, "config.rollout.plan");
        if (!parsed) return Failure(parsed.error());
        to.plan = *std::move(parsed);
      }
      if (inner.ok() && to.stage >= to.plan.stages.size())
        inner.report_invalid("stage", "is not a stage of the plan");
      take(inner.finish());
    }
  }
  const Json* const pending = fields.has("pending") ? fields.array("pending", kMaxPending) : nullptr;
  for (std::size_t i = 0; pending != nullptr && i < pending->items().size(); ++i) {
    JsonObjectReader inner(pending->items()[i], "config.pending[" + std::to_string(i) + "]");
    PartialConfig read;
    read.digest = inner.text("digest", kDigestBytes, kDigestBytes);
    read.pieces = inner.number("pieces");
    read.text = inner.text("text", 0, kMaxDocumentBytes);
    take(inner.finish());
    config.pending_.push_back(std::make_shared<const PartialConfig>(std::move(read)));
  }
  if (const auto finished = fields.finish(); !finished) return Failure(finished.error());
  return config;
}

}  // namespace meridian::wire

#include <algorithm>
#include <array>

#include "lib/wire/fleet_config.h"
#include "lib/wire/json_object_reader.h"
#include "lib/wire/text.h"

// JSON serialization of the fleet configuration's log entries.
namespace meridian::wire {
namespace {

constexpr std::uint64_t kMaxParts = 512;
constexpr std::uint64_t kMillion = 1'000'000;
constexpr std::array<std::string_view, 4> kSteps = {"stage", "halt", "resume", "finish"};

// Returns the number of bytes that `c` takes in a JSON string; see append_json_string().
std::size_t json_encoded_size(char c) {
  const auto byte = static_cast<unsigned char>(c);
  if (c == '"' || c == '\\' || c == '\n' || c == '\t' || c == '\r' || c == '\b' || c == '\f') return 2;
  return byte < 0x20 || byte == 0x7F ? 6 : 1;
}

std::optional<std::uint64_t> read_baseline_ppm(JsonObjectReader& fields) {
  if (!fields.has_member("baseline_ppm")) return std::nullopt;
  return fields.read_number("baseline_ppm", kMillion);
}

}  // namespace

std::string_view name_of(RolloutStep step) { return kSteps[static_cast<std::size_t>(step)]; }

std::vector<std::string> split_into_entry_chunks(std::string_view text) {
  std::vector<std::string> pieces;
  std::size_t begin = 0, cost = 0;
  for (std::size_t i = 0; i < text.size(); ++i) {
    // Split only at a character boundary. This exceeds the limit by at most one UTF-8 character, which is
    // harmless.
    if (cost >= kMaxConfigChunkBytes && !is_utf8_continuation(text[i])) {
      pieces.emplace_back(text.substr(begin, i - begin));
      begin = i, cost = 0;
    }
    cost += json_encoded_size(text[i]);
  }
  pieces.emplace_back(text.substr(begin));
  return pieces;
}

std::string serialize(const ConfigChunkLogEntry& part) {
  std::string text;
  JsonWriter writer(text);
  writer.begin_object().key("digest").string(part.digest).key("part").number(part.part);
  writer.key("text").string(part.text).end_object();
  return text;
}

Result<ConfigChunkLogEntry> parse_config_part(const Json& json) {
  JsonObjectReader fields(json, "");
  ConfigChunkLogEntry part;
  part.digest = fields.read_string("digest", kDigestBytes, kDigestBytes);
  part.part = fields.read_number("part", kMaxParts);
  part.text = fields.read_string("text", 1, 2 * kMaxConfigChunkBytes);
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return part;
}

std::string serialize(const ConfigLogEntry& entry) {
  std::string text;
  JsonWriter writer(text);
  writer.begin_object().key("version").number(entry.version).key("digest").string(entry.digest);
  if (entry.restores != 0) writer.key("restores").number(entry.restores);
  writer.key("message").string(truncate_utf8(entry.message, kMaxMessageBytes)).key("plan");
  write(entry.plan, writer);
  if (entry.baseline_ppm) writer.key("baseline_ppm").number(*entry.baseline_ppm);
  writer.key("parts").number(entry.parts).key("text").string(entry.text).end_object();
  return text;
}

Result<ConfigLogEntry> parse_config_entry(const Json& json) {
  JsonObjectReader fields(json, "");
  ConfigLogEntry entry;
  entry.version = fields.read_number("version");
  entry.digest = fields.read_string("digest", kDigestBytes, kDigestBytes);
  entry.restores = fields.read_number_or("restores", 0);
  entry.message = fields.read_string("message", 0, kMaxMessageBytes);
  entry.parts = fields.read_number("parts", kMaxParts);
  entry.text = fields.read_string("text", 0, 2 * kMaxConfigChunkBytes);
  entry.baseline_ppm = read_baseline_ppm(fields);
  if (const Json* const plan = fields.read_object("plan")) {
    Result<RolloutPlan> parsed = parse_rollout_plan(*plan, "plan");
    if (!parsed) return Failure(parsed.error());
    entry.plan = *std::move(parsed);
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return entry;
}

std::string serialize(const RolloutLogEntry& entry) {
  std::string text;
  JsonWriter writer(text);
  writer.begin_object().key("version").number(entry.version).key("step").string(name_of(entry.step));
  if (entry.step == RolloutStep::kStage) writer.key("stage").number(entry.stage);
  if (entry.step == RolloutStep::kHalt)
    writer.key("why").string(truncate_utf8(entry.halt_reason, kMaxMessageBytes));
  if (entry.baseline_ppm) writer.key("baseline_ppm").number(*entry.baseline_ppm);
  writer.end_object();
  return text;
}

Result<RolloutLogEntry> parse_rollout_entry(const Json& json) {
  JsonObjectReader fields(json, "");
  RolloutLogEntry entry;
  entry.version = fields.read_number("version");
  const std::string step = fields.read_string("step", 1, 16);
  const auto* const found = std::find(kSteps.begin(), kSteps.end(), step);
  if (found == kSteps.end()) {
    fields.report_invalid("step", "must be stage, halt, resume or finish");
  } else {
    entry.step = static_cast<RolloutStep>(found - kSteps.begin());
  }
  if (entry.step == RolloutStep::kStage) {
    entry.stage = fields.read_number("stage", kMaxStages);
    entry.baseline_ppm = read_baseline_ppm(fields);
  }
  if (entry.step == RolloutStep::kHalt) entry.halt_reason = fields.read_string("why", 0, kMaxMessageBytes);
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return entry;
}

}  // namespace meridian::wire

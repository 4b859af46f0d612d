#include "edge/control/journal_records.h"

#include <algorithm>

#include "lib/wire/json_object_reader.h"

namespace meridian::edge {
namespace {

Result<wire::Json> parse_large(std::string_view text) {
  wire::JsonLimits limits;
  limits.bytes = wire::kMaxEventBytes + 1024;
  limits.values = 4'000'000;
  return wire::Json::parse(text, limits);
}

}  // namespace

std::string serialize_purge_floor_record(const PurgeFloorRecord& floor) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("era").number(floor.era).key("floor").number(floor.floor);
  writer.key("forgotten").number(floor.forgotten).end_object();
  return text;
}

std::string serialize_purge_record(const PurgeRecord& purge) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("seq").number(purge.seq).key("time_ms").integer(purge.time_ms);
  writer.key("purge").raw_json(purge.payload).end_object();
  return text;
}

std::string serialize_snapshot_section(std::string_view name, std::string_view value) {
  std::string text;
  wire::JsonWriter(text).begin_object().key("name").string(name).key("value").raw_json(value).end_object();
  return text;
}

Result<PurgeFloorRecord> parse_purge_floor_record(std::string_view text) {
  const Result<wire::Json> json = wire::Json::parse(text);
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "");
  const PurgeFloorRecord floor{fields.read_number("era"), fields.read_number("floor"),
                               fields.read_number("forgotten")};
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return floor;
}

Result<PurgeRecord> parse_purge_record(std::string_view text) {
  const Result<wire::Json> json = parse_large(text);
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "");
  PurgeRecord record;
  record.seq = fields.read_number("seq");
  record.time_ms = static_cast<std::int64_t>(fields.read_number("time_ms", INT64_MAX));
  const wire::Json* const purge = fields.read_object("purge");
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  record.payload = purge->to_text();
  return record;
}

Result<std::pair<std::string, std::string>> parse_snapshot_section(std::string_view text) {
  const Result<wire::Json> json = parse_large(text);
  if (!json) return Failure(json.error());
  const wire::Json* const name = json->find("name");
  const wire::Json* const value = json->find("value");
  if (name == nullptr || value == nullptr)
    return fail(ErrorCode::kInvalid, ErrorSource::kEdge, "a member has no name or no value");
  return std::pair(name->text(), value->to_text());
}

void JournalCompactor::add_record(ControlEventJournal::Kind kind, std::string_view text) {
  switch (kind) {
    case ControlEventJournal::Kind::kFloor:
      if (const auto read = parse_purge_floor_record(text)) floor = *read;
      return;
    case ControlEventJournal::Kind::kMember:
      if (auto read = parse_snapshot_section(text)) members.push_back(*std::move(read));
      return;
    case ControlEventJournal::Kind::kChange:
      add_non_purge_delta(text);
      return;
    case ControlEventJournal::Kind::kSuspect:
      is_suspect_ = true;
      return;
    case ControlEventJournal::Kind::kPosition:
      return;
    case ControlEventJournal::Kind::kDelta:
    case ControlEventJournal::Kind::kPurge:
      break;
  }
  const auto event =
      kind == ControlEventJournal::Kind::kDelta ? wire::parse_event(text) : wire::ControlStreamEvent();
  if (event && kind == ControlEventJournal::Kind::kDelta && event->kind != "purge") {
    add_non_purge_delta(text);
    return;
  }
  add_purge_record_up_to(kind, text, UINT64_MAX);
}

void JournalCompactor::add_purge_record_up_to(ControlEventJournal::Kind kind, std::string_view text,
                                              std::uint64_t up_to) {
  if (kind == ControlEventJournal::Kind::kFloor) {
    const auto old = parse_purge_floor_record(text);
    if (!old || old->era != floor.era) return;
    floor.floor = std::max(floor.floor, old->floor);
    floor.forgotten = std::max(floor.forgotten, old->forgotten);
  } else if (kind == ControlEventJournal::Kind::kPurge) {
    auto record = parse_purge_record(text);
    if (record && record->seq <= up_to) add_purge(*std::move(record));
  } else if (kind == ControlEventJournal::Kind::kDelta) {
    auto event = wire::parse_event(text);
    if (event && event->kind == "purge" && event->seq <= up_to)
      add_purge({event->seq, event->time_ms, std::move(event->body)});
  }
}

void JournalCompactor::add_non_purge_delta(std::string_view text) {
  changes_.emplace_back(text);
  non_purge_delta_bytes_ += text.size();
}

void JournalCompactor::add_purge(PurgeRecord purge) {
  // An unreadable purge may concern any site, so pass an empty site list, which means no restriction.
  const Result<wire::Purge> parsed = wire::parse_purge(purge.payload);
  retention_.append(purges_, {purge.seq, purge.time_ms, std::move(purge.payload),
                              parsed ? wire::purge_target_sites(*parsed) : std::vector<std::string>()});
  if (retention_.discarded_through_seq() > 0)
    floor.floor = std::max(floor.floor, floor.era + retention_.discarded_through_seq());
  floor.forgotten = std::max(floor.forgotten, retention_.last_dropped_or_merged_seq());
}

std::vector<ControlEventJournal::Record> JournalCompactor::build_records() {
  using Kind = ControlEventJournal::Kind;
  std::vector<ControlEventJournal::Record> made;
  if (is_suspect_) made.push_back({Kind::kSuspect, "{}"});
  made.push_back({Kind::kFloor, serialize_purge_floor_record(floor)});
  for (const auto& [name, value] : members)
    made.push_back({Kind::kMember, serialize_snapshot_section(name, value)});
  for (std::string& change : changes_) made.push_back({Kind::kChange, std::move(change)});
  for (const auto& purge : purges_)
    made.push_back({Kind::kPurge, serialize_purge_record({purge->seq, purge->time_ms, purge->payload})});
  position.type = wire::ControlStreamEvent::Type::kHeartbeat;
  made.push_back({Kind::kPosition, serialize(position)});
  return made;
}

}  // namespace meridian::edge

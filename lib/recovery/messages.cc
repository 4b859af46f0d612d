#include "lib/recovery/messages.h"

#include <array>

#include "lib/base/digest.h"
#include "lib/wire/json_object_reader.h"
#include "lib/wire/parameters.h"
#include "lib/wire/text.h"

namespace meridian::recovery {
namespace {

constexpr std::array kMarkNumbers = {&HistoryMark::era,
                                     &HistoryMark::seq,
                                     &HistoryMark::check,
                                     &HistoryMark::ca,
                                     &HistoryMark::config_version,
                                     &HistoryMark::config_hash};
constexpr std::size_t kMaxMarkBytes = kMarkNumbers.size() * 21;
constexpr std::size_t kMaxRecordCount = 25'000;

}  // namespace

std::string serialize(const HistoryMark& mark) {
  std::string text;
  for (const auto number : kMarkNumbers) text.append(text.empty() ? "" : ".") += std::to_string(mark.*number);
  return text;
}

std::optional<HistoryMark> parse_history_mark(std::string_view text) {
  HistoryMark mark;
  std::string_view rest = text;
  for (const auto number : kMarkNumbers)
    mark.*number = wire::parse_number(wire::consume_until(".", rest)).value_or(0);
  return serialize(mark) == text ? std::optional(mark) : std::nullopt;
}

wire::Json parse_record(std::string_view text) {
  return wire::Json::parse(text, {.bytes = std::size_t{128} * 1024 * 1024, .values = 4'000'000})
      .value_or(wire::Json());
}

const wire::Json& member_of(const wire::Json& object, std::string_view name) {
  static const wire::Json kNull;
  const wire::Json* const found = object.find(name);
  return found == nullptr ? kNull : *found;
}

void write_records(const Records& records, wire::JsonWriter& to) {
  to.begin_array();
  for (const auto& [key, text] : records) to.begin_array().string(key).string(text).end_array();
  to.end_array();
}

std::optional<Records> read_records(const wire::Json& json) {
  if (!json.is_kind(wire::Json::Kind::kArray)) return std::nullopt;
  Records records;
  for (const wire::Json& row : json.items()) {
    if (row.items().size() != 2) return std::nullopt;
    records[row.items()[0].text()] = row.items()[1].text();
  }
  return records;
}

std::string digest_of(const Records& records) {
  std::string text;
  wire::JsonWriter writer(text);
  write_records(records, writer);
  return sha256_hex(text);
}

std::string serialize(const HoldReport& report) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("mark").string(serialize(report.mark)).key("digest").string(report.digest);
  if (report.records) write_records(*report.records, writer.key("records"));
  writer.end_object();
  return text;
}

Result<HoldReport> parse_hold_report(std::string_view text) {
  const wire::Json json = parse_record(text);
  wire::JsonObjectReader fields(json, "");
  fields.allow_unknown();
  const auto mark = parse_history_mark(fields.read_string("mark", 1, kMaxMarkBytes));
  if (!mark) fields.report_invalid("mark", "must be six numbers, separated by dots");
  HoldReport report{mark.value_or(HistoryMark()), fields.read_string("digest", 64, 64), std::nullopt};
  if (const wire::Json* const rows =
          fields.has_member("records") ? fields.read_array("records", kMaxRecordCount) : nullptr) {
    report.records = read_records(*rows);
    if (!report.records || digest_of(*report.records) != report.digest)
      fields.report_invalid("records", "must be pairs of strings that match the digest");
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return report;
}

std::string serialize(const HoldAnswer& answer) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("wants_records").boolean(answer.wants_records);
  writer.key("era").number(answer.era).key("seq").number(answer.seq).key("released").begin_array();
  for (const std::string& key : answer.released) writer.string(key);
  writer.end_array().end_object();
  return text;
}

Result<HoldAnswer> parse_hold_answer(std::string_view text) {
  const wire::Json json = parse_record(text);
  wire::JsonObjectReader fields(json, "");
  fields.allow_unknown();
  HoldAnswer answer{fields.read_bool("wants_records"), fields.read_number("era"), fields.read_number("seq")};
  const wire::Json* const keys = fields.read_array("released", kMaxRecordCount);
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  for (const wire::Json& key : keys->items()) answer.released.insert(key.text());
  return answer;
}

}  // namespace meridian::recovery

#include "control-plane/log/log_entry.h"

#include <limits>

#include "lib/wire/event.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::control {

std::string serialize(const LogEntry& entry) {
  std::string line;
  line.reserve(entry.payload.size() + 256);
  wire::JsonWriter writer(line);
  writer.begin_object().key("seq").number(entry.seq).key("prev").number(entry.prev);
  writer.key("epoch").number(entry.epoch).key("time_ms").integer(entry.time_ms);
  writer.key("node").string(entry.node).key("author").string(entry.author);
  if (!entry.from.empty()) writer.key("from").string(entry.from);
  if (!entry.key.empty()) writer.key("key").string(entry.key);
  writer.key("kind").string(entry.kind).key("payload").raw_json(entry.payload).end_object();
  return line;
}

Result<LogEntry> parse_log_entry(std::string_view line) {
  wire::JsonLimits limits;
  limits.bytes = kMaxEntryBytes;
  const Result<wire::Json> json = wire::Json::parse(line, limits);
  if (!json) return Failure(json.error());
  wire::JsonObjectReader fields(*json, "");
  LogEntry entry;
  entry.seq = fields.read_number("seq");
  entry.prev = fields.read_number("prev");
  entry.epoch = fields.read_number("epoch");
  entry.time_ms = static_cast<std::int64_t>(
      fields.read_number("time_ms", static_cast<std::uint64_t>(std::numeric_limits<std::int64_t>::max())));
  entry.node = fields.read_string("node", 1, kMaxNameBytes);
  entry.author = fields.read_string("author", 1, kMaxNameBytes);
  entry.from = fields.read_string_or("from", "", kMaxNameBytes);
  entry.key = fields.read_string_or("key", "", kMaxKeyBytes);
  entry.kind = fields.read_string("kind", 1, wire::kMaxKindBytes);
  const wire::Json* const payload = fields.read_object("payload");
  if (payload != nullptr) entry.payload = payload->to_text();
  if (fields.ok() && entry.prev >= entry.seq) fields.report_invalid("prev", "must be smaller than seq");
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return entry;
}

bool survives_round_trip(const LogEntry& entry) {
  const Result<LogEntry> again = parse_log_entry(serialize(entry));
  return again && *again == entry;
}

}  // namespace meridian::control

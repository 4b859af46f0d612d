#include "lib/wire/event.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "lib/base/hash.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::wire {
namespace {

constexpr std::array<std::string_view, 3> kTypes = {"snapshot", "delta", "heartbeat"};

JsonLimits event_limits() {
  JsonLimits limits;
  limits.bytes = kMaxEventBytes;
  limits.values = 4'000'000;
  return limits;
}

// Returns the JSON object in member `name`, serialized.
std::string object_text(JsonObjectReader& fields, std::string_view name) {
  const Json* const object = fields.read_object(name);
  return object == nullptr ? std::string() : object->to_text();
}

}  // namespace

std::string_view name_of(ControlStreamEvent::Type type) { return kTypes[static_cast<std::size_t>(type)]; }

std::string serialize(const ControlStreamEvent& event) {
  std::string line;
  line.reserve(event.body.size() + 192);
  JsonWriter writer(line);
  writer.begin_object().key("event").string(name_of(event.type));
  writer.key("epoch").number(event.epoch).key("seq").number(event.seq);
  if (event.type == ControlStreamEvent::Type::kDelta) writer.key("prev").number(event.prev);
  writer.key("chain").string(format_chain_checksum(event.chain)).key("time_ms").integer(event.time_ms);
  if (event.type == ControlStreamEvent::Type::kDelta)
    writer.key("kind").string(event.kind).key("payload").raw_json(event.body);
  if (event.type == ControlStreamEvent::Type::kSnapshot) writer.key("state").raw_json(event.body);
  if (event.type == ControlStreamEvent::Type::kHeartbeat && !event.is_current)
    writer.key("current").boolean(false);
  writer.end_object();
  return line;
}

Result<ControlStreamEvent> parse_event(std::string_view line) {
  const Result<Json> json = Json::parse(line, event_limits());
  if (!json) return Failure(json.error());
  JsonObjectReader fields(*json, "");
  // Members that a later version adds are ignored.
  fields.allow_unknown();
  ControlStreamEvent event;
  const std::string type = fields.read_string("event", 1, 16);
  const auto* const found = std::find(kTypes.begin(), kTypes.end(), type);
  if (found == kTypes.end()) {
    fields.report_invalid("event", "must be snapshot, delta or heartbeat");
  } else {
    event.type = static_cast<ControlStreamEvent::Type>(found - kTypes.begin());
  }
  event.epoch = fields.read_number("epoch");
  event.seq = fields.read_number("seq");
  event.time_ms = fields.read_time_ms("time_ms");
  const Result<std::uint64_t> chain = parse_chain_checksum(fields.read_string("chain", 16, 16));
  if (chain) {
    event.chain = *chain;
  } else {
    fields.report_invalid("chain", "must be 16 hex digits in lower case");
  }
  if (event.type == ControlStreamEvent::Type::kDelta) {
    event.prev = fields.read_number("prev");
    event.kind = fields.read_string("kind", 1, kMaxKindBytes);
    event.body = object_text(fields, "payload");
    if (event.prev >= event.seq) fields.report_invalid("prev", "must be smaller than seq");
  } else if (event.type == ControlStreamEvent::Type::kSnapshot) {
    event.body = object_text(fields, "state");
  } else {
    event.is_current = fields.read_bool_or("current", true);
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return event;
}

std::uint64_t extend_log_checksum(std::uint64_t chain, std::uint64_t seq, std::int64_t time_ms,
                                  std::string_view kind, std::string_view payload) {
  std::string link = format_chain_checksum(chain);
  link.append(format_chain_checksum(seq))
      .append(format_chain_checksum(static_cast<std::uint64_t>(time_ms)))
      .append(kind)
      .append(1, ' ')
      .append(payload);
  return hash_bytes(link);
}

std::string format_chain_checksum(std::uint64_t chain) {
  constexpr std::string_view kHex = "0123456789abcdef";
  std::string text(16, '0');
  for (std::size_t i = 16; i-- > 0; chain >>= 4U) text[i] = kHex[chain & 15U];
  return text;
}

Result<std::uint64_t> parse_chain_checksum(std::string_view text) {
  std::uint64_t chain = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), chain, 16);
  const bool is_whole = error == std::errc() && end == text.data() + text.size() && text.size() == 16;
  if (!is_whole || format_chain_checksum(chain) != text)
    return fail(ErrorCode::kInvalid, ErrorSource::kClient, "a chain is 16 hex digits in lower case");
  return chain;
}

}  // namespace meridian::wire

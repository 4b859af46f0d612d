#include "lib/wire/hot_object.h"

#include <algorithm>

#include "lib/wire/json.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::wire {

bool append_hot_object_line(const HotObject& object, std::string& to) {
  const auto is_encodable = [](const auto& field) { return is_utf8(field.first) && is_utf8(field.second); };
  if (object.url.size() > HotObject::kMaxUrlBytes || object.fields.size() > HotObject::kMaxFields ||
      !is_utf8(object.url) || !std::all_of(object.fields.begin(), object.fields.end(), is_encodable))
    return false;
  JsonWriter writer(to);
  writer.begin_object().key("url").string(object.url);
  if (!object.fields.empty()) {
    writer.key("fields").begin_object();
    for (const auto& [name, value] : object.fields) writer.key(name).string(value);
    writer.end_object();
  }
  writer.key("bytes").number(object.bytes).end_object();
  to += '\n';
  return true;
}

Result<HotObject> parse_hot_object(std::string_view line) {
  const Result<Json> json = Json::parse(line);
  if (!json) return Failure(json.error());
  JsonObjectReader members(*json, "");
  members.allow_unknown();
  HotObject object;
  object.url = members.read_string("url", 1, HotObject::kMaxUrlBytes);
  object.bytes = members.read_number("bytes");
  const Json* const fields = members.has_member("fields") ? members.read_object("fields") : nullptr;
  for (std::size_t i = 0; fields != nullptr && i < fields->member_names().size(); ++i) {
    if (i == HotObject::kMaxFields || !fields->items()[i].is_kind(Json::Kind::kString)) {
      members.report_invalid("fields", "must be a small object of strings");
      break;
    }
    object.fields.emplace_back(fields->member_names()[i], fields->items()[i].text());
  }
  if (const auto finished = members.finish_validation(); !finished) return Failure(finished.error());
  return object;
}

}  // namespace meridian::wire

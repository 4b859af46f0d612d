#include "lib/wire/secret.h"

#include <algorithm>
#include <utility>

#include "lib/base/digest.h"
#include "lib/wire/json_object_reader.h"

namespace meridian::wire {

bool is_secret_name(std::string_view name) {
  const auto is_alphanumeric = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  const auto is_allowed = [&](char c) { return is_alphanumeric(c) || c == '.' || c == '-' || c == '_'; };
  return !name.empty() && name.size() <= kMaxSecretNameBytes && is_alphanumeric(name.front()) &&
         std::all_of(name.begin(), name.end(), is_allowed);
}

std::optional<std::string_view> secret_as_one_line(std::string_view value) {
  constexpr std::string_view kWhiteSpace = " \t\r\n";
  const std::size_t first = value.find_first_not_of(kWhiteSpace);
  if (first == std::string_view::npos) return std::nullopt;
  value = value.substr(first, value.find_last_not_of(kWhiteSpace) + 1 - first);
  const auto is_control = [](char c) { return static_cast<unsigned char>(c) < 0x20 || c == 0x7f; };
  if (std::any_of(value.begin(), value.end(), is_control)) return std::nullopt;
  return value;
}

std::string serialize(const SecretEvent& event) {
  std::string line;
  JsonWriter writer(line);
  writer.begin_object().key("event");
  if (event.type == SecretEvent::Type::kSecret) {
    writer.string("secret").key("name").string(event.name).key("value").string(to_base64(event.value));
  } else {
    writer.string("current").key("config_version").number(event.config_version);
    if (!event.mark.empty()) writer.key("mark").string(event.mark);
  }
  if (event.names) {
    writer.key("names").begin_array();
    for (const std::string& name : *event.names) writer.string(name);
    writer.end_array();
  }
  writer.end_object();
  return line;
}

Result<SecretEvent> parse_secret_event(std::string_view line) {
  JsonLimits limits;
  limits.bytes = kMaxSecretEventBytes;
  const Result<Json> json = Json::parse(line, limits);
  if (!json) return Failure(json.error());
  JsonObjectReader fields(*json, "");
  fields.allow_unknown();
  SecretEvent event;
  const std::string type = fields.read_string("event", 1, kMaxSecretNameBytes);
  if (type == "secret") {
    event.type = SecretEvent::Type::kSecret;
    event.name = fields.read_string("name", 1, kMaxSecretNameBytes);
    if (!is_secret_name(event.name)) fields.report_invalid("name", "is not the name of a secret");
    event.value = from_base64(fields.read_string("value", 1, 2 * kMaxSecretBytes)).value_or("");
    if (event.value.empty() || event.value.size() > kMaxSecretBytes)
      fields.report_invalid("value", "is not the value of a secret in base64");
  } else if (type == "current") {
    event.type = SecretEvent::Type::kCurrent;
    event.config_version = fields.read_number("config_version");
    event.mark = fields.read_string_or("mark", "", 256);
    if (const Json* const all =
            fields.has_member("names") ? fields.read_array("names", kMaxSecrets) : nullptr) {
      std::vector<std::string>& names = event.names.emplace();
      for (const Json& name : all->items()) names.push_back(name.text());
      if (!std::all_of(names.begin(), names.end(), is_secret_name))
        fields.report_invalid("names", "has an invalid name");
    }
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return event;
}

}  // namespace meridian::wire

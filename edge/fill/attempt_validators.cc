#include "edge/fill/attempt_validators.h"

#include <charconv>

#include "config/rules/header_edits.h"
#include "lib/base/hash.h"
#include "lib/http/chars.h"
#include "lib/http/date.h"
#include "lib/http/etag.h"

namespace meridian::edge {
namespace {

std::string quoted_entity_tag(bool is_weak, std::string_view prefix, std::string_view opaque) {
  return std::string(is_weak ? "W/\"" : "\"").append(prefix).append(opaque).append("\"");
}

}  // namespace

AttemptValidators::AttemptValidators(std::string_view first_target, std::string_view target,
                                     std::string_view server) {
  const std::string_view path = target.substr(0, target.find('?'));
  const std::uint64_t hash = hash_bytes(path);
  if (path != first_target.substr(0, first_target.find('?')))
    etag_prefix_ = std::to_string(hash & 0xffffffffffU).append(".");
  date_prefix_ = std::to_string(hash_bytes(server, hash) & 0xffffffffffU).append(".date.");
}

bool AttemptValidators::append_condition(std::string_view tag, std::string_view tag_header,
                                         std::string_view date_header, std::string& to) const {
  const std::optional<http::EntityTag> parsed = http::parse_etag(tag);
  if (parsed && parsed->opaque.starts_with(date_prefix_)) {
    const std::string_view digits = parsed->opaque.substr(date_prefix_.size());
    std::int64_t unix_s = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), unix_s);
    // A tag with a suffix names a compressed variant, whose bytes the date does not identify.
    if (error != std::errc() || end != digits.data() + digits.size()) return false;
    char date[http::kHttpDateBytes];
    http::format_http_date(unix_s, date);
    http::append_field(to, date_header, {date, sizeof date});
    return true;
  }
  if (!parsed || !parsed->opaque.starts_with(etag_prefix_)) return false;
  http::append_field(to, tag_header,
                     quoted_entity_tag(parsed->weak, {}, parsed->opaque.substr(etag_prefix_.size())));
  return true;
}

std::string AttemptValidators::translate_conditions(std::string_view lines) const {
  using enum http::FieldId;
  std::string kept, range;
  bool is_range_valid = true;
  config::for_each_header_line(lines, [&](std::string_view name, std::string_view line) {
    const std::string_view value =
        http::trim(line.substr(name.size() + 1, line.find('\r') - name.size() - 1));
    const auto append_first_of_list = [&](std::string_view date_header) {
      bool is_found = false;
      http::for_each_list_member(value, [&](std::string_view tag) {
        is_found = append_condition(tag, name, date_header, kept);
        return !is_found;
      });
      return is_found;
    };
    const http::FieldId id = http::field_id(name);
    if (id == kIfNoneMatch) {
      append_first_of_list("If-Modified-Since");
    } else if (id == kIfRange) {
      is_range_valid = !value.starts_with("W/") && append_condition(value, name, name, kept);
    } else if (id == kRange) {
      range.append(line);
    } else if (id != kIfModifiedSince && (id != kIfMatch || !append_first_of_list("If-Unmodified-Since"))) {
      kept.append(line);
    }
  });
  return is_range_valid ? kept + range : kept;
}

void AttemptValidators::mark_response(http::ResponseHead& response, std::string& storage) const {
  const std::string_view etag = response.fields.value(http::FieldId::kEtag);
  const std::optional<std::int64_t> modified_s =
      http::parse_http_date(response.fields.value(http::FieldId::kLastModified), 0);
  if (const std::optional<http::EntityTag> parsed = http::parse_etag(etag)) {
    if (etag_prefix_.empty()) return;
    storage = quoted_entity_tag(parsed->weak, etag_prefix_, parsed->opaque);
  } else if (modified_s && response.status != 304) {
    storage = quoted_entity_tag(false, date_prefix_, std::to_string(*modified_s));
  }
  response.fields.remove(http::FieldId::kEtag);
  if (!storage.empty()) response.fields.add(http::FieldId::kEtag, "ETag", storage);
}

}  // namespace meridian::edge

#include "lib/wire/json.h"

#include <algorithm>
#include <charconv>
#include <cstring>

#include "lib/base/json_string.h"
#include "lib/wire/parameters.h"

namespace meridian::wire {

std::string_view name_of(Json::Kind kind) {
  switch (kind) {
    case Json::Kind::kNull:
      return "null";
    case Json::Kind::kBool:
      return "true or false";
    case Json::Kind::kNumber:
      return "a number";
    case Json::Kind::kString:
      return "a string";
    case Json::Kind::kArray:
      return "an array";
    case Json::Kind::kObject:
      break;
  }
  return "an object";
}

std::optional<std::uint64_t> Json::number(std::uint64_t max_value) const {
  return kind_ == Kind::kNumber ? parse_number(text_, max_value) : std::nullopt;
}

const Json* Json::find(std::string_view name) const {
  const auto found = std::find(member_names_.begin(), member_names_.end(), name);
  return found == member_names_.end() ? nullptr
                                      : &items_[static_cast<std::size_t>(found - member_names_.begin())];
}

std::string Json::to_text() const {
  std::string text;
  write(text);
  return text;
}

void Json::write(std::string& to) const {
  JsonWriter writer(to);
  switch (kind_) {
    case Kind::kNull:
      writer.null();
      break;
    case Kind::kBool:
      writer.boolean(flag_);
      break;
    case Kind::kNumber:
      writer.raw_json(text_);
      break;
    case Kind::kString:
      writer.string(text_);
      break;
    case Kind::kArray:
    case Kind::kObject:
      to += kind_ == Kind::kArray ? '[' : '{';
      for (std::size_t i = 0; i < items_.size(); ++i) {
        if (i > 0) to += ',';
        if (kind_ == Kind::kObject) {
          append_json_string(member_names_[i], to);
          to += ':';
        }
        items_[i].write(to);
      }
      to += kind_ == Kind::kArray ? ']' : '}';
  }
}

bool is_utf8(std::string_view text) {
  for (std::size_t at = 0; at < text.size();) {
    // Skip ASCII eight bytes at a time, because a configuration has megabytes of it.
    if (std::uint64_t word = 0; text.size() - at >= sizeof word) {
      std::memcpy(&word, text.data() + at, sizeof word);
      if ((word & 0x8080'8080'8080'8080U) == 0) {
        at += sizeof word;
        continue;
      }
    }
    const std::size_t length = utf8_character_length(text, at);
    if (length == 0) return false;
    at += length;
  }
  return true;
}

void append_json_string(std::string_view text, std::string& to) { append_json_quoted(text, to); }

void JsonWriter::write_separator() {
  if (needs_comma_) to_ += ',';
  needs_comma_ = true;
}

JsonWriter& JsonWriter::open_container(char c) {
  write_separator();
  to_ += c;
  needs_comma_ = false;
  return *this;
}

JsonWriter& JsonWriter::close_container(char c) {
  to_ += c;
  needs_comma_ = true;
  return *this;
}

JsonWriter& JsonWriter::key(std::string_view name) {
  write_separator();
  append_json_string(name, to_);
  to_ += ':';
  needs_comma_ = false;
  return *this;
}

JsonWriter& JsonWriter::string(std::string_view text) {
  write_separator();
  append_json_string(text, to_);
  return *this;
}

JsonWriter& JsonWriter::number(std::uint64_t number) { return raw_json(std::to_string(number)); }

JsonWriter& JsonWriter::integer(std::int64_t number) { return raw_json(std::to_string(number)); }

JsonWriter& JsonWriter::raw_json(std::string_view json) {
  write_separator();
  to_ += json;
  return *this;
}

}  // namespace meridian::wire

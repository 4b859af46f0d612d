#include "lib/wire/json_object_reader.h"

#include <algorithm>

namespace meridian::wire {

JsonObjectReader::JsonObjectReader(const Json& object, std::string path)
    : object_(object), path_(std::move(path)) {
  if (!object_.is_kind(Json::Kind::kObject)) report_invalid("", "must be an object");
}

std::string JsonObjectReader::member_path(std::string_view name) const {
  if (path_.empty()) return name.empty() ? "the text" : std::string(name);
  return name.empty() ? path_ : path_ + "." + std::string(name);
}

void JsonObjectReader::report_invalid(std::string_view name, std::string_view sentence) {
  if (!problem_) problem_ = member_path(name) + " " + std::string(sentence);
}

const Json* JsonObjectReader::require_member(std::string_view name, Json::Kind kind) {
  known_.push_back(name);
  if (problem_) return nullptr;
  const Json* const value = object_.find(name);
  if (value == nullptr) {
    report_invalid(name, "is missing");
  } else if (!value->is_kind(kind)) {
    report_invalid(name, "must be " + std::string(name_of(kind)));
  }
  return problem_ ? nullptr : value;
}

std::string JsonObjectReader::read_string(std::string_view name, std::size_t min_bytes,
                                          std::size_t max_bytes) {
  const Json* const value = require_member(name, Json::Kind::kString);
  if (value == nullptr) return {};
  if (value->text().size() < min_bytes || value->text().size() > max_bytes) {
    report_invalid(name,
                   "must have " + std::to_string(min_bytes) + " to " + std::to_string(max_bytes) + " bytes");
    return {};
  }
  return value->text();
}

std::uint64_t JsonObjectReader::read_number(std::string_view name, std::uint64_t limit) {
  const Json* const value = require_member(name, Json::Kind::kNumber);
  if (value == nullptr) return 0;
  const auto number = value->number(limit);
  if (!number) report_invalid(name, "must be a whole number from 0 to " + std::to_string(limit));
  return number.value_or(0);
}

std::int64_t JsonObjectReader::read_time_ms(std::string_view name) {
  return static_cast<std::int64_t>(read_number(name, INT64_MAX));
}

bool JsonObjectReader::read_bool(std::string_view name) {
  const Json* const value = require_member(name, Json::Kind::kBool);
  return value != nullptr && value->as_bool();
}

const Json* JsonObjectReader::read_array(std::string_view name, std::size_t limit) {
  const Json* const value = require_member(name, Json::Kind::kArray);
  if (value != nullptr && value->items().size() > limit) {
    report_invalid(name, "must have at most " + std::to_string(limit) + " members");
    return nullptr;
  }
  return value;
}

std::string JsonObjectReader::read_string_or(std::string_view name, std::string fallback,
                                             std::size_t max_bytes) {
  if (has_member(name)) return read_string(name, 0, max_bytes);
  known_.push_back(name);
  return fallback;
}

std::uint64_t JsonObjectReader::read_number_or(std::string_view name, std::uint64_t fallback,
                                               std::uint64_t limit) {
  if (has_member(name)) return read_number(name, limit);
  known_.push_back(name);
  return fallback;
}

bool JsonObjectReader::read_bool_or(std::string_view name, bool fallback) {
  if (has_member(name)) return read_bool(name);
  known_.push_back(name);
  return fallback;
}

Result<void> JsonObjectReader::finish_validation() {
  for (const std::string& name : object_.member_names()) {
    const bool is_known = std::find(known_.begin(), known_.end(), name) != known_.end();
    if (!is_known && !allows_unknown_)
      report_invalid(name.size() > 64 ? name.substr(0, 64) : name, "is unknown or not allowed here");
  }
  if (problem_) return fail(ErrorCode::kInvalid, ErrorSource::kClient, *problem_);
  return {};
}

}  // namespace meridian::wire

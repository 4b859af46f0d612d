#include "lib/wire/names.h"

#include <algorithm>

namespace meridian::wire {
namespace {

bool is_letter_or_digit(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); }

}  // namespace

bool is_edge_name(std::string_view name) {
  return !name.empty() && name.size() <= kMaxEdgeNameBytes && is_letter_or_digit(name.front()) &&
         is_letter_or_digit(name.back()) && std::all_of(name.begin(), name.end(), [](char c) {
           return is_letter_or_digit(c) || c == '-' || c == '_' || c == '.';
         });
}

std::string read_edge_or_region_name(JsonObjectReader& fields, std::string_view member) {
  std::string name = fields.read_string(member, 1, kMaxEdgeNameBytes);
  if (fields.ok() && !is_edge_name(name))
    fields.report_invalid(member, "must consist of lower-case letters, digits, '-', '_' and '.'");
  return name;
}

}  // namespace meridian::wire

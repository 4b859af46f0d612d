#include "lib/wire/json_format.h"

#include <charconv>
#include <cmath>

namespace meridian::wire {

std::string pretty_print_json(std::string_view json) {
  std::string text;
  std::size_t depth = 0;
  bool in_string = false;
  const auto new_line = [&] { text.append("\n").append(2 * depth, ' '); };
  for (std::size_t at = 0; at < json.size(); ++at) {
    const char c = json[at];
    const std::string_view two = json.substr(at, 2);
    if (in_string ? c == '\\' : two == "[]" || two == "{}") {
      text += two;
      ++at;
    } else if (in_string || c == '"') {
      text += c;
      if (c == '"') in_string = !in_string;
    } else if (c == '[' || c == '{' || c == ',') {
      text += c;
      if (c != ',') ++depth;
      new_line();
    } else if ((c == ']' || c == '}') && depth > 0) {
      --depth;
      new_line();
      text += c;
    } else {
      text += c;
      if (c == ':') text += ' ';
    }
  }
  return text;
}

std::string format_json_double(double number) {
  if (!std::isfinite(number)) return "null";
  const double size = std::fabs(number);
  const bool is_fixed = size == 0 || (size >= 1e-4 && size < 1e15);
  const std::chars_format format = is_fixed ? std::chars_format::fixed : std::chars_format::scientific;
  char digits[32];
  std::string text(digits, std::to_chars(digits, digits + sizeof digits, number, format).ptr);
  if (is_fixed && text.find('.') == std::string::npos) text += ".0";
  return text;
}

}  // namespace meridian::wire

#pragma once

#include <string>
#include <string_view>

namespace meridian::wire {

// Pretty-prints JsonWriter output with one value per line, two-space indentation and a space after each
// colon. Empty arrays and objects stay on one line. `json` must have no white space outside strings.
std::string pretty_print_json(std::string_view json);

// Formats `number` as the shortest JSON number that round-trips: 0.25, 3.0, 1e-05. Whole numbers keep ".0".
// Magnitudes below 0.0001 or from 1e15 use an exponent. NaN and infinity become null.
std::string format_json_double(double number);

}  // namespace meridian::wire

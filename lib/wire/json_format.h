#pragma once

#include <string>
#include <string_view>

namespace meridian::wire {

// Lays out what a JsonWriter wrote for people: one value a line, two spaces a level, a space after each
// colon. An empty array or object stays on its line. `json` has no white space outside its strings.
std::string indented_json(std::string_view json);

// A JSON number with the fewest digits that read back as `number`: 0.25, 3.0, 1e-05. A whole number keeps its
// ".0". Numbers below 0.0001 and from 1e15 have an exponent. JSON has no NaN and no infinity: both are null.
std::string json_double(double number);

}  // namespace meridian::wire

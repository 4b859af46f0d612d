#pragma once

#include <cstdint>
#include <string>
#include <vector>

// Figures as tables show them.
namespace meridian::cli {

std::uint64_t round_to_uint(double number);      // rounded, for JSON
std::string percent_text(double share);          // "12.5 %"
std::string kilometres_text(double kilometres);  // "610 km"
std::string population_text(double thousands);   // "1.5 M", "830 k"
// "6200 of 20000/s"; a capacity of 0 is no limit.
std::string load_text(double load, double capacity);
// "DE, FR, PL and 30 more".
std::string abbreviated_list(const std::vector<std::string>& names);

}  // namespace meridian::cli

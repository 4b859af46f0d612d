#pragma once

#include <cstdint>
#include <string>
#include <vector>

// Number formatting for the CLI's tables.
namespace meridian::cli {

std::uint64_t round_to_uint(double number);        // rounds to an integer, for JSON
std::string format_percent(double share);          // for example "12.5 %"
std::string format_kilometres(double kilometres);  // for example "610 km"
std::string format_population(double thousands);   // for example "1.5 M" or "830 k"
// Formats load against capacity, such as "6200 of 20000/s". A capacity of 0 means no limit.
std::string format_load_and_capacity(double load, double capacity);
// Joins the first few names, such as "DE, FR, PL and 30 more".
std::string format_abbreviated_list(const std::vector<std::string>& names);

}  // namespace meridian::cli

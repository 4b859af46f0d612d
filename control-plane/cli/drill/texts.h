#pragma once

#include <cstdint>
#include <optional>
#include <string>

// Figures as a report shows them: rounded to their precision.
namespace meridian::drill {

// Two significant digits: "0.05", "1.2", "12", "1,200".
std::string format_rounded(double number);
// "6,000".
std::string format_count(std::uint64_t number);
// "1.2 %". None of 6,000 is "< 0.05 %", as up to three in so many can stay unseen (with 95 % certainty).
std::string format_share(std::uint64_t part, std::uint64_t whole);
// "1.2 %" for 0.012. A share below 1 is never "100 %".
std::string format_percent(double share);
// "480 ms", "4.3 s", "2 min 5 s".
std::string format_duration_us(std::int64_t us);
// "4.3 s", "-0.2 s": a moment on a time line.
std::string format_time_offset(std::int64_t us);
// A time that was measured in steps of `resolution_us`: "< 100 ms" in place of 0.
std::string format_measured_time(std::int64_t us, std::int64_t resolution_us);
// "21 ms"; "-" when it is not known.
std::string format_latency(const std::optional<std::int64_t>& us);
// "1.5x"; "-" when it is not known.
std::string format_factor(const std::optional<double>& factor);
// "3 clients", "1 client".
std::string pluralize(std::uint64_t number, const std::string& one);

}  // namespace meridian::drill

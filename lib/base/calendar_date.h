#pragma once

#include <array>
#include <cstdint>
#include <ctime>
#include <string>

namespace meridian {

// Returns the UTC date of a Unix time, such as "2026-12-01".
inline std::string format_calendar_date(std::int64_t unix_ms) {
  const auto seconds = static_cast<std::time_t>(unix_ms / 1000);
  std::tm utc{};
  ::gmtime_r(&seconds, &utc);
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d", &utc)};
}

}  // namespace meridian

#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace meridian::origin {

// The fields of one access log entry.
struct AccessLogRecord {
  std::string peer;
  std::int64_t wall_ms = 0;
  std::string_view method;
  std::string_view target;
  std::string_view version;
  int status = 0;  // HTTP status code; 0 if no response was sent
  std::uint64_t bytes_sent = 0;
  std::string_view referer;
  std::string_view user_agent;
};

// Formats a line in the Combined Log Format. Text from the client is escaped, so that a client cannot forge
// lines.
std::string format_combined_log_line(const AccessLogRecord& line);

}  // namespace meridian::origin

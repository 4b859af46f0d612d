#include "origin/server/access_log.h"

#include <ctime>

namespace meridian::origin {
namespace {

void append_escaped(std::string& to, std::string_view text) {
  static constexpr char kHex[] = "0123456789abcdef";
  for (char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte >= 0x7f || c == '"' || c == '\\') {
      to += {'\\', 'x', kHex[byte >> 4], kHex[byte & 15]};
    } else {
      to += c;
    }
  }
}

void append_quoted(std::string& to, std::string_view text) {
  to += " \"";
  if (text.empty()) to += '-';
  append_escaped(to, text);
  to += '"';
}

std::string log_time(std::int64_t wall_ms) {
  const std::time_t seconds = wall_ms / 1000;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  static constexpr const char* kMonths[] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                            "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
  char text[40];
  const std::size_t size = std::strftime(text, sizeof text, "/%Y:%H:%M:%S +0000", &parts);
  const std::string day = (parts.tm_mday < 10 ? "0" : "") + std::to_string(parts.tm_mday);
  return day + "/" + kMonths[parts.tm_mon] + std::string(text, size);
}

}  // namespace

std::string format_combined_log_line(const AccessLogRecord& line) {
  std::string text = line.peer + " - - [" + log_time(line.wall_ms) + "] \"";
  append_escaped(text, line.method);
  text += ' ';
  append_escaped(text, line.target);
  text += ' ';
  append_escaped(text, line.version);
  text += "\" " + std::to_string(line.status) + ' ' + std::to_string(line.bytes_sent);
  append_quoted(text, line.referer);
  append_quoted(text, line.user_agent);
  return text += '\n';
}

}  // namespace meridian::origin

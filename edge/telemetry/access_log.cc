#include "edge/telemetry/access_log.h"

#include <unistd.h>

namespace meridian::edge {

Result<std::unique_ptr<AccessLog>> AccessLog::open(const config::AccessLogConfig& config, std::string edge,
                                                   std::string region) {
  std::unique_ptr<LineWriter> writer;
  if (!config.path.empty()) {
    auto opened = LineWriter::open(config.path, STDOUT_FILENO, config.buffer_bytes);
    if (!opened) return Failure(opened.error());
    writer = *std::move(opened);
  }
  return std::unique_ptr<AccessLog>(new AccessLog(
      config, RequestLogFormatter(std::move(edge), std::move(region), config), std::move(writer)));
}

std::uint64_t AccessLogBuffer::flush() {
  if (lines_.empty()) return 0;
  const std::uint64_t count = std::exchange(count_, 0);
  const bool is_taken = log_.submit_lines(lines_);
  lines_.clear();
  return is_taken ? 0 : count;
}

}  // namespace meridian::edge

#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "config/edge_config.h"
#include "edge/telemetry/record_writer.h"
#include "lib/base/line_writer.h"
#include "lib/base/result.h"

namespace meridian::edge {

// The access log of all workers. Thread-safe.
class AccessLog {
 public:
  // Without a path the log is disabled. A file that cannot be opened is an error here, not at the first line.
  // `edge` and `region` name this edge in each line.
  [[nodiscard]] static Result<std::unique_ptr<AccessLog>> open(const config::AccessLogConfig& config,
                                                               std::string edge = {},
                                                               std::string region = {});
  bool enabled() const { return writer_ != nullptr; }
  config::LogFormat format() const { return format_; }
  // One in this many requests is logged.
  std::uint64_t sample_interval() const { return sample_interval_; }
  // Also where the log is disabled.
  const RequestLogFormatter& record_formatter() const { return records_; }
  // Opens the file again by its name, after it has been moved away (log rotation).
  void reopen() {
    if (enabled()) writer_->reopen();
  }
  // How many lines the disk has refused since this was last asked: they were taken, and are lost.
  std::uint64_t take_lost_lines() { return enabled() ? writer_->take_lost_lines() : 0; }
  // Takes lines from a worker, where it is enabled; false when the buffer is full and they were dropped.
  bool submit(std::string_view lines) { return writer_->write(lines); }

 private:
  AccessLog(const config::AccessLogConfig& config, RequestLogFormatter records,
            std::unique_ptr<LineWriter> writer)
      : format_(config.format),
        sample_interval_(config.sample),
        records_(std::move(records)),
        writer_(std::move(writer)) {}

  const config::LogFormat format_;
  const std::uint64_t sample_interval_;
  const RequestLogFormatter records_;
  const std::unique_ptr<LineWriter> writer_;  // nullptr: there is no log
};

// The lines of one worker on their way to the log: handed over when there are many, or after some
// milliseconds.
class LogBuffer {
 public:
  explicit LogBuffer(AccessLog& log) : log_(log) {}
  // Adds the line of a request that is over. Returns how many lines were dropped.
  template <class Record>
  std::uint64_t add(const Record& record) {
    if (log_.format() == config::LogFormat::kJson)
      log_.record_formatter().append_json(record, lines_);
    else
      log_.record_formatter().append_combined_line(record, lines_);
    lines_.push_back('\n');
    ++count_;
    return lines_.size() >= kFlushBytes ? flush() : 0;
  }
  // Hands the buffered lines to the log.
  std::uint64_t flush();
  bool enabled() const { return log_.enabled(); }
  std::uint64_t sample_interval() const { return log_.sample_interval(); }
  const RequestLogFormatter& record_formatter() const { return log_.record_formatter(); }

 private:
  static constexpr std::size_t kFlushBytes = 32 * 1024;

  AccessLog& log_;
  std::string lines_;
  std::uint64_t count_ = 0;
};

}  // namespace meridian::edge

#pragma once

#include <concepts>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

namespace meridian {

enum class LogLevel : std::uint8_t {
  kInfo,     // a normal event or a recovery
  kWarning,  // a likely misconfiguration, or an external failure that the program works around
  kError,    // an operation of this program failed
};

// A copyable handle to a sink, the callback that receives log messages for operators. A custom sink must be
// thread-safe, unless the logger and all its copies are used on a single thread. A default-constructed logger
// discards messages.
class Logger {
 public:
  Logger() = default;
  template <std::invocable<LogLevel, const std::string&> Sink>
  Logger(Sink sink) : sink_(std::move(sink)) {}
  // Adapts a sink that ignores levels.
  template <std::invocable<const std::string&> Sink>
  Logger(Sink sink) : sink_([sink](LogLevel, const std::string& message) { sink(message); }) {}

  void log(LogLevel level, const std::string& message) const;
  void info(const std::string& message) const { log(LogLevel::kInfo, message); }
  void warning(const std::string& message) const { log(LogLevel::kWarning, message); }
  void error(const std::string& message) const { log(LogLevel::kError, message); }

 private:
  std::function<void(LogLevel, const std::string&)> sink_;
};

enum class LogEncoding : std::uint8_t { kText, kJson };

// The values of --log-level and --log-format.
struct LogOptions {
  LogLevel min_level = LogLevel::kInfo;
  LogEncoding encoding = LogEncoding::kText;
};

struct LogFormatter {
  std::string_view program = {};
  LogEncoding encoding = LogEncoding::kText;
  bool has_syslog_priority = false;  // starts each line with "<N>", see sd-daemon(3)

  // Returns the bytes to write for one message, including the final newline.
  std::string format(LogLevel level, std::string_view message, std::int64_t wall_ms) const;
};

// Returns true if `fd` is the stream that `journal_stream`, the value of $JOURNAL_STREAM, identifies.
bool is_systemd_journal_fd(int fd, std::string_view journal_stream);

// Returns true if standard error is connected to the systemd journal.
bool is_stderr_systemd_journal();

// Configures process_logger(). Call before any thread starts. `program` must be a string literal.
void configure_process_logger(std::string_view program, const LogOptions& options);

// Makes process_logger() independent of the reader of standard error: if that stalls, messages are buffered
// and then dropped. A server calls this once, before any other thread starts.
void start_process_log_thread();
std::uint64_t dropped_log_message_count();

// Returns the thread-safe logger that writes to standard error. A call returns when the message is written,
// so callers must rate-limit messages that requests can trigger.
Logger process_logger();

// Logs the program's version. A server calls this once it has started.
void log_started_version();

// Logs an internal error to standard error, like process_logger(). In the text format it omits the program
// name, because the message starts with a source location.
void log_internal_error(const std::string& message);

}  // namespace meridian

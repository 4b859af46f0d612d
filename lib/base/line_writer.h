#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "lib/base/mutex.h"
#include "lib/base/result.h"

namespace meridian {

// Appends lines to a file on a separate thread, so that no caller waits for the disk. When the buffer is
// full, lines are dropped and counted. Thread-safe.
class LineWriter {
 public:
  // `standard_stream`: the descriptor that a path of "-" stands for. A path that cannot be opened is an error
  // now and not at the first line.
  [[nodiscard]] static Result<std::unique_ptr<LineWriter>> open(const std::string& path, int standard_stream,
                                                                std::size_t buffer_bytes);
  ~LineWriter();  // writes the waiting lines
  LineWriter(const LineWriter&) = delete;
  LineWriter& operator=(const LineWriter&) = delete;

  // Takes one line or several, with their ends. False: there was no room for them, and they are dropped.
  bool write(std::string_view lines) EXCLUDES(mutex_);
  // Opens the file again by its name, after it has been moved away (log rotation). Lines written before go to
  // the old file, which stays in use when the new one cannot be opened.
  void reopen() EXCLUDES(mutex_);
  // How many calls of write() were lost, because the buffer was full; and how many writes the disk has
  // refused.
  std::uint64_t dropped_writes() const { return dropped_.load(std::memory_order_relaxed); }
  // How many lines the disk has refused, a full one for example, since this was last asked.
  std::uint64_t take_lost_lines() { return lost_lines_.exchange(0, std::memory_order_relaxed); }

 private:
  LineWriter(std::string path, int file, std::size_t buffer_bytes);
  void run() EXCLUDES(mutex_);
  void write_to_file(std::string_view lines);
  void reopen_file();

  const std::string path_;
  const std::size_t buffer_bytes_;
  int file_;                       // the thread's
  bool has_partial_line_ = false;  // the file's last line is incomplete; the thread's
  // Guards the lines that wait for the disk. Held while a line is appended or the buffer is swapped; the
  // disk is written outside.
  Mutex mutex_;
  CondVar wake_;
  std::string waiting_ GUARDED_BY(mutex_);
  std::optional<std::size_t> reopen_at_ GUARDED_BY(mutex_);  // where in waiting_ the new file begins
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::atomic<std::uint64_t> dropped_{0};
  std::atomic<std::uint64_t> lost_lines_{0};
  std::thread thread_;
};

}  // namespace meridian
